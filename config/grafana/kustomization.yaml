# Generated from config/grafana/source by `make generate`; do not edit.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: sluice-monitoring
configMapGenerator:
  - name: sluice-dashboards
    files:
      - sluice-app-deployment.json
      - sluice-sequence-counter.json
      - sluice-order-book.json
    options:
      disableNameSuffixHash: true
      labels:
        grafana_dashboard: "1"
      annotations:
        grafana_folder: Sluice
  - name: sluice-overview-dashboards
    files:
      - sluice-fleet.json
      - sluice-namespace.json
      - sluice-operator.json
    options:
      disableNameSuffixHash: true
      labels:
        grafana_dashboard: "1"
      annotations:
        grafana_folder: Sluice
