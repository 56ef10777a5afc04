# A Prometheus API on which each customer sees only the series of one namespace. See docs/operations/tenants.md#metrics-for-customers.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: sluice-monitoring
resources:
  - deployment.yaml
  - service.yaml
configMapGenerator:
  - name: tenant-metrics-nginx
    files: [nginx.conf]
  - name: tenant-metrics
    literals:
      - PROMETHEUS_URL=http://prometheus:9090
images:
  - name: nginxinc/nginx-unprivileged
    newTag: 1.28.0-alpine
  - name: quay.io/prometheuscommunity/prom-label-proxy
    newTag: v0.16.0
