{{- $uptime := .Values.uptime | default dict }}
{{- if and $uptime.prober (not .Values.suspended) }}
{{- $path := $uptime.path | default .Values.expose.path | default "/" }}
apiVersion: monitoring.coreos.com/v1
kind: Probe
metadata:
  name: tenant
  namespace: {{ include "tenant.namespace" . }}
  labels: {{ include "tenant.labels" (list . $uptime.labels) }}
spec:
  jobName: sluice-uptime
  interval: 15s
  scrapeTimeout: 10s
  module: {{ $uptime.module | default "http_2xx" | quote }}
  prober:
    url: {{ quote $uptime.prober }}
  targets:
    staticConfig:
      static: [{{ printf "%s://%s%s" ($uptime.scheme | default "https") .Values.host $path | quote }}]
      labels: { namespace: {{ include "tenant.namespace" . }}, name: app }
{{- end }}
