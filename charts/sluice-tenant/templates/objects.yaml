{{- /* Renders extraObjects and the order book's backup volume. */}}
{{- $namespace := include "tenant.namespace" . }}
{{- $objects := list }}
{{- range $name, $given := .Values.extraObjects }}
  {{- if $given }}
    {{- $object := dict "metadata" (dict "name" $name) }}
    {{- include "tenant.merge" (list $object (tpl (toYaml $given) $ | fromYaml)) }}
    {{- $objects = append $objects $object }}
  {{- end }}
{{- end }}
{{- $book := dig "book" "spec" dict (include "tenant.resources" . | fromJson) }}
{{- if and (eq (dig "backup" "target" "volume" "claimName" "" $book) "book-backups") (not (.Values.book.backup).target) }}
  {{- $size := (include "tenant.plan" . | fromYaml).book.backupStorage }}
  {{- $spec := merge (pick $book.storage "storageClassName") (dict "accessModes" (list "ReadWriteOnce") "resources" (dict "requests" (dict "storage" $size))) }}
  {{- $objects = append $objects (dict "apiVersion" "v1" "kind" "PersistentVolumeClaim" "metadata" (dict "name" "book-backups") "spec" $spec) }}
{{- end }}
{{- range $object := $objects }}
  {{- include "tenant.checkNotTerminating" (list $ $object) }}
  {{- $metadata := set $object.metadata "namespace" $namespace }}
  {{- $_ := set $metadata "labels" (include "tenant.labels" (list $ $metadata.labels) | fromJson) }}
  {{- /* Another operator's resource may own a database. */}}
  {{- $isForeign := and (contains "." .apiVersion) (not (regexMatch "(k8s.io|^sluice.dev)/" .apiVersion)) }}
  {{- if or $isForeign (has .kind (list "PersistentVolumeClaim" "Secret")) }}
    {{- $_ := merge $metadata (include "tenant.keep" $ | fromYaml) }}
  {{- end }}
  {{- $isUnbound := false }}
  {{- if $.Values.suspended }}
    {{- if has .kind (list "Deployment" "StatefulSet" "AppDeployment" "SequenceCounter") }}{{ $_ := set .spec "replicas" 0 }}{{ end }}
    {{- if eq .kind "CronJob" }}{{ $_ := set .spec "suspend" true }}{{ end }}
    {{- /* helm --wait would wait for a claim that only a pod can bind. The first lookup tells whether a cluster is there. */}}
    {{- if and (eq .kind "PersistentVolumeClaim") (lookup "v1" "Namespace" "" "default") }}
      {{- $isUnbound = ne (dig "status" "phase" "" (lookup "v1" .kind $namespace $metadata.name)) "Bound" }}
    {{- end }}
  {{- end }}
  {{- if not $isUnbound }}
---
{{ toYaml $object }}
  {{- end }}
{{- end }}
