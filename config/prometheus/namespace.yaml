apiVersion: v1
kind: Namespace
metadata:
  name: sluice-monitoring
  labels:
    metrics.sluice.dev/scraper: "true"
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/warn: restricted
