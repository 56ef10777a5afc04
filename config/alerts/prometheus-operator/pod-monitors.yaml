apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: sluice-operator
spec:
  namespaceSelector:
    matchNames: [sluice-system]
  selector:
    matchExpressions:
      - {key: app.kubernetes.io/name, operator: In, values: [sluice-operator]}
  podMetricsEndpoints:
    - port: metrics
      # Metrics about a resource have its namespace and name, which take precedence over those of the pod.
      honorLabels: true
      relabelings:
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node}
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_name], targetLabel: app}
        # No `name` label: a Prometheus that overrides honorLabels would give every resource the name of the operator.
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: sluice-workloads
spec:
  namespaceSelector:
    any: true
  selector:
    matchExpressions:
      - {key: app.kubernetes.io/name, operator: In, values: [order-book, order-book-backup, sequence-counter]}
  podMetricsEndpoints:
    - port: metrics
      relabelings:
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node}
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_name], targetLabel: app}
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance], targetLabel: name}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: sluice-apps
spec:
  namespaceSelector:
    any: true
  selector:
    matchExpressions:
      - {key: sluice.dev/app-deployment, operator: Exists}
  podMetricsEndpoints:
    - port: metrics
      relabelings:
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node}
        - {action: replace, replacement: app-deployment, targetLabel: app}
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_label_sluice_dev_app_deployment], targetLabel: name}
