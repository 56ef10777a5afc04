{{- if .Values.podMonitor.enabled }}
{{- $workloadNamespaces := dict "any" true }}
{{- with .Values.watchNamespaces }}
{{- $workloadNamespaces = dict "matchNames" . }}
{{- end }}
{{- /* Where the monitors of the workloads are created, and which namespaces each selects. */}}
{{- $scopes := dict }}
{{- range .Values.podMonitor.namespaces }}
{{- $_ := set $scopes . (dict "matchNames" (list .)) }}
{{- else }}
{{- $_ := set $scopes .Release.Namespace $workloadNamespaces }}
{{- end }}
{{- $monitors := list (dict "name" "sluice-operator" "namespace" .Release.Namespace "apps" (list "sluice-operator") "namespaces" (dict "matchNames" (list .Release.Namespace))) }}
{{- range $namespace, $selector := $scopes }}
{{- $monitors = append $monitors (dict "name" "sluice-workloads" "namespace" $namespace "apps" (list "order-book" "order-book-backup" "sequence-counter") "namespaces" $selector) }}
{{- end }}
{{- range $monitors }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .name }}
  namespace: {{ quote .namespace }}
  labels: {{ include "sluice.labels" (list $ $.Values.podMonitor.labels) }}
spec:
  namespaceSelector:
    {{- toYaml .namespaces | nindent 4 }}
  selector:
    matchExpressions:
      - key: app.kubernetes.io/name
        operator: In
        values: {{ toJson .apps }}
  podMetricsEndpoints:
    - port: metrics
      {{- with $.Values.podMonitor.interval }}
      interval: {{ . }}
      {{- end }}
      {{- /* Only the operator reports on other namespaces. A tenant's pod could otherwise forge their series. */}}
      {{- if eq .name "sluice-operator" }}
      honorLabels: true
      {{- end }}
      relabelings:
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node}
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_name], targetLabel: app}
        {{- /* A Prometheus that overrides honorLabels would give every resource the name of the operator. */}}
        {{- if ne .name "sluice-operator" }}
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance], targetLabel: name}
        {{- end }}
{{- end }}
{{- if .Values.podMonitor.appDeployments }}
{{- range $namespace, $selector := $scopes }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: sluice-apps
  namespace: {{ quote $namespace }}
  labels: {{ include "sluice.labels" (list $ $.Values.podMonitor.labels) }}
spec:
  namespaceSelector:
    {{- toYaml $selector | nindent 4 }}
  selector:
    matchExpressions:
      - {key: sluice.dev/app-deployment, operator: Exists}
  podMetricsEndpoints:
    - port: metrics
      {{- with $.Values.podMonitor.interval }}
      interval: {{ . }}
      {{- end }}
      relabelings:
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: node}
        - {action: replace, replacement: app-deployment, targetLabel: app}
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_label_sluice_dev_app_deployment], targetLabel: name}
{{- end }}
{{- end }}
{{- end }}
