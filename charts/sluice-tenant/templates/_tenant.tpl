{{- define "tenant.namespace" -}}
tenant-{{ .Release.Name }}
{{- end }}

{{- /* The labels of an object. Takes the root context and the object's own labels, which take precedence over commonLabels. */}}
{{- define "tenant.labels" -}}
{{- $root := first . -}}
{{- $tenant := dict "tenant.sluice.dev/name" $root.Release.Name "tenant.sluice.dev/plan" $root.Values.plan -}}
{{- merge $tenant (last . | default dict) ($root.Values.commonLabels | default dict) | toJson -}}
{{- end }}

{{- /* The namespace and the labels of an object in the tenant's namespace. */}}
{{- define "tenant.metadata" -}}
namespace: {{ include "tenant.namespace" . }}
labels: {{ include "tenant.labels" (list . dict) }}
{{- end }}

{{- /* Annotations of the objects that hold data, and of those that confine whatever remains in the namespace after an uninstall. */}}
{{- define "tenant.keep" -}}
annotations:
  helm.sh/resource-policy: keep
  argocd.argoproj.io/sync-options: Prune=false,Delete=false
{{- end }}

{{- define "tenant.plan" -}}
{{ mergeOverwrite (.Files.Get (printf "plans/%s.yaml" .Values.plan) | fromYaml) .Values.planOverrides | toYaml }}
{{- end }}

{{- /* The spec fields that the counter and the order book share. Takes the root context and the resource's name. */}}
{{- define "tenant.statefulSpec" -}}
{{- $root := first . -}}
channel: stable
upgrade: Fleet
{{- with $root.Values.maintenanceWindows }}
maintenance:
  windows:
    {{- /* With server-side apply, Argo CD reports a default inside an atomic list as a difference unless it is spelled out. */}}
    {{- range . }}
    - {{ merge (deepCopy .) (dict "days" list "durationSeconds" 7200 "timeZone" "UTC") | toJson }}
    {{- end }}
{{- end }}
auth:
  {{- with $root.Values.auth.jwt }}
  jwt: {{ merge (dict "audience" (printf "%s.%s" (last $) (include "tenant.namespace" $root))) . | toJson }}
  {{- else }}
  allowAnonymous: true
  {{- end }}
{{- with $root.Values.tracing }}
tracing: {{ toJson . }}
{{- end }}
networkPolicy:
  mode: Managed
deletionPolicy: Retain
{{- end }}
