# The uptime probe of one AppDeployment, for the Prometheus Operator. The alerts and panels select it by jobName.
apiVersion: monitoring.coreos.com/v1
kind: Probe
metadata:
  name: shop
  namespace: default
spec:
  jobName: sluice-uptime
  interval: 15s
  scrapeTimeout: 10s
  module: http_2xx
  prober:
    url: blackbox-exporter.monitoring:9115
  targets:
    staticConfig:
      static: ["https://shop.example.com/"]
      labels: {namespace: default, name: shop}
