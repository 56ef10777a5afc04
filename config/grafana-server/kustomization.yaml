# The demo's Grafana: anonymous read-only access to the dashboards of config/grafana, with the Prometheus of config/prometheus,
# which creates the namespace.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: sluice-monitoring
resources:
  - deployment.yaml
  - service.yaml
  - ../grafana
configMapGenerator:
  - name: grafana-provisioning
    files: [datasources.yaml, dashboards.yaml]
images:
  # Version 13.2 moves the Prometheus data source into a plugin that can fail on a read-only file system (grafana/grafana#132528).
  - name: grafana/grafana
    newTag: 13.1.4
