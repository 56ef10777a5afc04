# The uptime job of a plain Prometheus. The alerts and panels select it by its name.
scrape_configs:
  - job_name: sluice-uptime
    scrape_interval: 15s
    scrape_timeout: 10s
    metrics_path: /probe
    params:
      module: [http_2xx]
    static_configs:
      # One entry per AppDeployment, with its namespace and name.
      - targets: ["https://shop.example.com/"]
        labels: {namespace: default, name: shop}
    relabel_configs:
      - {source_labels: [__address__], target_label: __param_target}
      - {source_labels: [__address__], target_label: instance}
      - {replacement: "blackbox-exporter.monitoring:9115", target_label: __address__}
