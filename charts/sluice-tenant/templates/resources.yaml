apiVersion: v1
kind: ConfigMap
metadata:
  name: branding
  {{- include "tenant.metadata" . | nindent 2 }}
data:
  branding.json: {{ toJson .Values.branding | toJson }}
{{- range $name, $resource := include "tenant.resources" . | fromJson }}
{{- include "tenant.checkNotTerminating" (list $ (dict "apiVersion" "sluice.dev/v1alpha1" "kind" $resource.kind "metadata" (dict "name" $name))) }}
{{- /* The gates of a new application cannot run during a suspension. The first lookup tells whether a cluster is there. */}}
{{- $isPostponed := and $.Values.suspended $resource.spec.gates (lookup "v1" "Namespace" "" "default") (not (lookup "sluice.dev/v1alpha1" $resource.kind (include "tenant.namespace" $) $name)) }}
{{- if not $isPostponed }}
---
apiVersion: sluice.dev/v1alpha1
kind: {{ $resource.kind }}
metadata:
  name: {{ quote $name }}
  {{- include "tenant.metadata" $ | nindent 2 }}
spec:
  {{- toYaml $resource.spec | nindent 2 }}
{{- end }}
{{- end }}
