global:
  scrape_interval: 5s
  scrape_timeout: 4s
rule_files: [/etc/prometheus-rules/*.yaml]
alerting:
  alertmanagers:
    - static_configs:
        - targets: ["alertmanager:9093"]
# These jobs add the same target labels as the PodMonitors in config/alerts/prometheus-operator.
scrape_configs:
  # Only the operator reports on other namespaces. A tenant's pod could otherwise forge their series.
  - job_name: operator
    honor_labels: true
    kubernetes_sd_configs:
      - role: pod
        namespaces: {names: [sluice-system]}
    relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_container_port_name], regex: metrics}
      - {action: drop, source_labels: [__meta_kubernetes_pod_phase], regex: Failed|Succeeded}
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
      - {source_labels: [__meta_kubernetes_pod_container_name], target_label: container}
      - {replacement: metrics, target_label: endpoint}
      - {source_labels: [__meta_kubernetes_pod_node_name], target_label: node}
      - {source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_name], target_label: app}
  - job_name: pods
    kubernetes_sd_configs:
      - role: pod
    relabel_configs:
      - {action: drop, source_labels: [__meta_kubernetes_namespace], regex: sluice-system}
      - {action: drop, source_labels: [__meta_kubernetes_pod_labelpresent_sluice_dev_app_deployment], regex: "true"}
      - {action: keep, source_labels: [__meta_kubernetes_pod_container_port_name], regex: metrics}
      - {action: drop, source_labels: [__meta_kubernetes_pod_phase], regex: Failed|Succeeded}
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
      - {source_labels: [__meta_kubernetes_pod_container_name], target_label: container}
      - {replacement: metrics, target_label: endpoint}
      - {source_labels: [__meta_kubernetes_pod_node_name], target_label: node}
      - {source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_name], target_label: app}
      - {source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance], target_label: name}
  # The pods of an AppDeployment can have their own app.kubernetes.io labels, and metrics with any labels.
  - job_name: apps
    kubernetes_sd_configs:
      - role: pod
    relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_labelpresent_sluice_dev_app_deployment], regex: "true"}
      - {action: keep, source_labels: [__meta_kubernetes_pod_container_port_name], regex: metrics}
      - {action: drop, source_labels: [__meta_kubernetes_pod_phase], regex: Failed|Succeeded}
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
      - {source_labels: [__meta_kubernetes_pod_container_name], target_label: container}
      - {replacement: metrics, target_label: endpoint}
      - {source_labels: [__meta_kubernetes_pod_node_name], target_label: node}
      - {replacement: app-deployment, target_label: app}
      - {source_labels: [__meta_kubernetes_pod_label_sluice_dev_app_deployment], target_label: name}
