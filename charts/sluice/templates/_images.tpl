{{/* The registry and path that all images share, without a trailing slash. */}}
{{- define "sluice.registry" -}}
{{- required "image.registry is required: set it to the registry and path of the Sluice images, such as registry.example/sluice" .Values.image.registry | trimSuffix "/" -}}
{{- end }}

{{/* The tag of this release's images. A digest in image.tag identifies one image, so only the operator's gets it. */}}
{{- define "sluice.tag" -}}
{{- .Values.image.tag | default .Chart.AppVersion | splitList "@" | first -}}
{{- end }}

{{/*
The reference of an image. Takes the root context and name:tag. A released chart has the file digests.yaml, which pins its
images unless image.tag is set.
*/}}
{{- define "sluice.image" -}}
{{- $root := first . -}}
{{- include "sluice.registry" $root }}/{{ last . -}}
{{- if not $root.Values.image.tag -}}
  {{- with get ($root.Files.Get "digests.yaml" | fromYaml) (last .) }}@{{ . }}{{ end -}}
{{- end -}}
{{- end }}

{{- define "sluice.operatorImage" -}}
{{- include "sluice.image" (list . (print "operator:" (.Values.image.tag | default .Chart.AppVersion))) -}}
{{- end }}

{{/* The operator's --catalog file: the images of the previous release, then those of this release, then .Values.catalog. */}}
{{- define "sluice.catalog" -}}
{{- $tag := include "sluice.tag" . -}}
{{- $released := .Files.Get "files/catalog.yaml" | fromYaml -}}
{{- $catalog := dict "drain" (.Values.catalog.drain | default (include "sluice.image" (list . (print "drain:" $tag)))) -}}
{{- $installed := dig "data" "catalog.yaml" "" (lookup "v1" "ConfigMap" .Release.Namespace "sluice-catalog") | fromYaml -}}
{{- range $kind, $name := dict "orderBook" "order-book" "sequenceCounter" "sequence-counter" -}}
  {{- $images := dict -}}
  {{- range $version, $image := get $released $kind -}}
    {{- $_ := set $images $version (include "sluice.image" (list $ (base $image))) -}}
  {{- end -}}
  {{- $_ := set $images $.Chart.AppVersion (include "sluice.image" (list $ (print $name ":" $tag))) -}}
  {{- /* Adding a digest to an installed entry would restart its workloads. */ -}}
  {{- range $version, $image := get $installed $kind | default dict -}}
    {{- if hasPrefix (print $image "@") (get $images $version) -}}
      {{- $_ := set $images $version $image -}}
    {{- end -}}
  {{- end -}}
  {{- $_ := set $catalog $kind (mergeOverwrite $images (get $.Values.catalog $kind)) -}}
{{- end -}}
{{- with .Values.imagePullSecrets -}}
  {{- $_ := set $catalog "imagePullSecrets" . -}}
{{- end -}}
{{- toYaml $catalog -}}
{{- end }}
