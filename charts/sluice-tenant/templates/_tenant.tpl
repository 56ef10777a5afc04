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

{{- /*
Changes the first of two maps by the second. Maps and containers are merged, and null removes a key. Variables, volumes
and mounts are appended, and any other list is replaced.
*/}}
{{- define "tenant.merge" -}}
{{- $base := first . }}
{{- range $key, $value := last . | default dict }}
  {{- $old := get $base $key }}
  {{- if kindIs "invalid" $value }}
    {{- $_ := unset $base $key }}
  {{- else if kindIs "map" $value }}
    {{- $_ := set $base $key (ternary $old dict (kindIs "map" $old)) }}
    {{- include "tenant.merge" (list (get $base $key) $value) }}
  {{- else if and $old (eq $key "containers") }}
    {{- range $value }}
      {{- if eq .name "app" }}{{ include "tenant.merge" (list (first $old) .) }}
      {{- else }}{{ $_ := set $base $key (append (get $base $key) .) }}{{ end }}
    {{- end }}
  {{- else if and $old (has $key (list "env" "volumes" "volumeMounts")) }}
    {{- $_ := set $base $key (concat $old $value) }}
  {{- else }}
    {{- $_ := set $base $key $value }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* Fails for an object that is being deleted, which Helm would adopt and then lose. Takes the root context and the object. */}}
{{- define "tenant.checkNotTerminating" -}}
{{- $object := last . }}
{{- $namespace := include "tenant.namespace" (first .) }}
{{- if dig "metadata" "deletionTimestamp" "" (lookup $object.apiVersion $object.kind $namespace $object.metadata.name) }}
  {{- fail (printf "%s %s is still being deleted. Try again after: kubectl wait --for=delete %s/%[2]s -n %[4]s --timeout=1h" $object.kind $object.metadata.name (lower $object.kind) $namespace) }}
{{- end }}
{{- end }}

{{- /* spec.expose of a resource. Takes the root context, the resource's name, and its values with a host or a path. */}}
{{- define "tenant.expose" -}}
{{- $root := first . }}
{{- $own := last . }}
{{- $host := $own.host | default $root.Values.host }}
{{- $expose := dict "annotations" (dict "external-dns.alpha.kubernetes.io/hostname" $host) }}
{{- if and $root.Values.expose.ingressClassName (not (hasKey $root.Values.expose "tls")) }}
  {{- $owner := ternary "app" (index . 1) (eq $host $root.Values.host) }}
  {{- $_ := set $expose "tls" (dict "secretName" (printf "%s-tls" $owner)) }}
{{- end }}
{{- include "tenant.merge" (list $expose $root.Values.expose) }}
{{- $_ := set $expose "host" $host }}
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
