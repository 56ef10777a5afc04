{{- /* Generated from config/manager/network-policy.yaml by `make generate`; do not edit. */}}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: sluice-operator
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "sluice.labels" (list $ (dict "app.kubernetes.io/part-of" "sluice")) }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: sluice-operator
  policyTypes:
    - Ingress
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              metrics.sluice.dev/scraper: "true"
          podSelector:
            matchLabels:
              metrics.sluice.dev/scraper: "true"
        {{- range .Values.networkPolicy.scraperPeers }}
        - {{ toJson . }}
        {{- end }}
      ports:
        - protocol: TCP
          port: 9090
{{- end }}
