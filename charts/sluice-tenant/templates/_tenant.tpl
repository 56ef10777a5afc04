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

{{- /* All applications by name. The main one is named app. */}}
{{- define "tenant.apps" -}}
{{- $apps := dict "app" (merge (dict "host" .Values.host) .Values.app) }}
{{- range $name, $app := .Values.apps }}
  {{- $_ := set $apps $name (merge (deepCopy $app) (dict "port" 8080 "upgrade" $.Values.app.upgrade)) }}
{{- end }}
{{- toJson $apps }}
{{- end }}

{{- /* spec.expose of a resource. Takes the root context, the resource's name, and its values with a host or a path. */}}
{{- define "tenant.expose" -}}
{{- $root := first . }}
{{- $own := last . }}
{{- $host := $own.host | default $root.Values.host }}
{{- $defaults := dict "annotations" (dict "external-dns.alpha.kubernetes.io/hostname" $host) }}
{{- if and $root.Values.expose.ingressClassName (not (hasKey $root.Values.expose "tls")) }}
  {{- $owner := ternary "app" (index . 1) (eq $host $root.Values.host) }}
  {{- $_ := set $defaults "tls" (dict "secretName" (printf "%s-tls" $owner)) }}
{{- end }}
{{- $expose := mergeOverwrite $defaults (deepCopy $root.Values.expose) (dict "host" $host) }}
{{- /* Helm keeps a null with which a tenant overrides the shared values. */}}
{{- range $fields := list $expose ($expose.annotations | default dict) }}
  {{- range $key, $value := $fields }}
    {{- if kindIs "invalid" $value }}{{ $_ := unset $fields $key }}{{ end }}
  {{- end }}
{{- end }}
{{- range list "ingressClassName" "gatewayName" }}
  {{- if not (get $expose .) }}{{ $_ := unset $expose . }}{{ end }}
{{- end }}
{{- if ne (index . 1) "app" }}
  {{- $_ := set $expose "path" ($own.path | default "/") }}
{{- end }}
{{- toJson $expose }}
{{- end }}

{{- define "tenant.maintenance" -}}
{{- with .Values.maintenanceWindows -}}
maintenance:
  windows:
    {{- /* With server-side apply, Argo CD reports a default inside an atomic list as a difference unless it is spelled out. */}}
    {{- range . }}
    - {{ merge (deepCopy .) (dict "days" list "durationSeconds" 7200 "timeZone" "UTC") | toJson }}
    {{- end }}
{{- end }}
{{- end }}

{{- /* The spec fields that the counter and the order book share. Takes the root context and the resource's name. */}}
{{- define "tenant.statefulSpec" -}}
{{- $root := first . -}}
channel: stable
upgrade: Fleet
{{ include "tenant.maintenance" $root }}
auth:
  {{- with $root.Values.auth.jwt }}
  jwt: {{ merge (dict "audience" (printf "%s.%s" (last $) (include "tenant.namespace" $root))) . | toJson }}
  {{- else }}
  allowAnonymous: true
  {{- if $root.Values.auth.allowAnonymousExposure }}
  allowAnonymousExposure: true
  {{- end }}
  {{- end }}
{{- with $root.Values.tracing }}
tracing: {{ toJson . }}
{{- end }}
networkPolicy:
  mode: Managed
deletionPolicy: Retain
{{- end }}
