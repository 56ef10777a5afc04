{{- /* Renders nothing. Stops an install or upgrade that cannot work, or that would replace the pods of workloads. */}}

{{- if .Values.admissionPolicies.operator }}
  {{- range .Values.watchNamespaces }}
    {{- if has . (list $.Release.Namespace "kube-system" "kube-public" "kube-node-lease") }}
      {{- fail (printf "watchNamespaces includes %s, but the operator may not create objects in its own namespace or in a system namespace. Remove it from the list, or install the operator in another namespace." .) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* lookup returns nothing without a cluster, so `helm template` and Argo CD skip this check. */}}
{{- if not .Values.catalog.allowImageChanges }}
  {{- $catalog := include "sluice.catalog" . | fromYaml }}
  {{- $kinds := dict "order-book" "orderBook" "sequence-counter" "sequenceCounter" }}
  {{- $affected := list }}
  {{- range $namespace := .Values.watchNamespaces | default (list "") }}
    {{- range (lookup "apps/v1" "StatefulSet" $namespace "").items }}
      {{- $labels := .metadata.labels | default dict }}
      {{- $kind := get $kinds (get $labels "app.kubernetes.io/name") }}
      {{- if and $kind (eq (get $labels "app.kubernetes.io/managed-by") "sluice") }}
        {{- /* Admission may rewrite the image in the template. A backup pod has no record, and runs the image of its book. */}}
        {{- $image := dig "annotations" "sluice.dev/image" "" .metadata }}
        {{- if and $image (not (has $image (values (get $catalog $kind)))) }}
          {{- $affected = append $affected (printf "%s/%s runs %s, which is not in catalog.%s" .metadata.namespace .metadata.name $image $kind) }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- with $affected }}
    {{- fail (printf "The new image catalog would restart workloads or drop their version:\n  %s\nTo keep them running, map each spec.version to its current image in the catalog values. To accept the change, set catalog.allowImageChanges=true." (join "\n  " .)) }}
  {{- end }}
{{- end }}
