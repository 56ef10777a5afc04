{{- /* The kind and the spec of each Sluice resource, by name. The main application is named app. */}}
{{- define "tenant.resources" -}}
{{- $plan := include "tenant.plan" . | fromYaml }}
{{- $book := .Values.book | default dict }}
{{- $given := dict "app" (merge (dict "kind" "AppDeployment" "host" .Values.host) .Values.app) }}
{{- range $name, $app := .Values.apps }}
  {{- if $app }}{{ $_ := set $given $name (merge (deepCopy $app) (dict "kind" "AppDeployment" "port" 8080 "upgrade" $.Values.app.upgrade)) }}{{ end }}
{{- end }}
{{- $counter := ternary .Values.counter dict (hasKey .Values "counter") }}
{{- if and (kindIs "map" $counter) (dig "enabled" true $counter) }}
  {{- $_ := set $given "counter" (merge (dict "kind" "SequenceCounter") $counter) }}
{{- end }}
{{- if and (or $book.symbols $book.host $book.spec) (dig "enabled" true $book) }}
  {{- $_ := set $given "book" (merge (dict "kind" "OrderBook") $book) }}
{{- end }}
{{- $resources := dict }}
{{- range $name, $own := $given }}
  {{- $spec := include (print "tenant." $own.kind) (dict "root" $ "name" $name "own" $own "plan" $plan "all" $given) | fromYaml }}
  {{- include "tenant.merge" (list $spec $own.spec) }}
  {{- if $.Values.pinned }}
    {{- /* A counter or an order book without a channel runs the version in its spec. */}}
    {{- if or $spec.image $spec.channel }}{{ $_ := set $spec "upgrade" "Never" }}{{ end }}
  {{- end }}
  {{- if $.Values.suspended }}{{ include "tenant.merge" (list $spec (ternary (dict "suspend" true) (dict "replicas" 0) (eq $name "book"))) }}{{ end }}
  {{- /* A gate cannot run during a suspension, so a new version waits for its end. */}}
  {{- if and $.Values.suspended $spec.gates (not $spec.upgrade) }}{{ $_ := set $spec "upgrade" "Never" }}{{ end }}
  {{- $_ := set $resources $name (dict "kind" $own.kind "spec" $spec) }}
{{- end }}
{{- toJson $resources }}
{{- end }}

{{- define "tenant.AppDeployment" -}}
{{- $values := .root.Values -}}
version: {{ quote .own.version }}
image: {{ quote .own.image }}
{{- with .own.upgrade }}
upgrade: {{ . }}
{{ include "tenant.maintenance" $.root }}
{{- end }}
ports:
  - { name: http, containerPort: {{ .own.port }}, servicePort: 80 }
autoscaling:
  minReplicas: {{ .plan.app.minReplicas }}
  maxReplicas: {{ .plan.app.maxReplicas }}
  targetCPUUtilizationPercentage: 60
{{- if or .own.host .own.path }}
expose: {{ include "tenant.expose" (list .root .name .own) }}
{{- end }}
template:
  metadata:
    labels:
      client.sluice.dev/counter: "true"
      client.sluice.dev/book: "true"
    annotations:
      # A change of the branding starts a rollout.
      checksum/branding: {{ toJson $values.branding | sha256sum | quote }}
  spec:
    {{- with $values.imagePullSecrets }}
    imagePullSecrets: {{ toJson . }}
    {{- end }}
    containers:
      - name: app
        resources: {{ .own.resources | default .plan.app.resources | toJson }}
        env: {{ include "tenant.env" . }}
        volumeMounts:
          - { name: branding, mountPath: /etc/tenant, readOnly: true }
    volumes:
      - name: branding
        configMap: { name: branding }
{{- end }}

{{- /* The chart's variables come first, so that $(NAME) can refer to them. An application's own replace the shared ones. */}}
{{- define "tenant.env" -}}
{{- $isList := kindIs "slice" .own.env }}
{{- $byName := deepCopy (.root.Values.env | default dict) }}
{{- range $key, $value := .own.env }}
  {{- if $isList }}{{ $_ := unset $byName $value.name }}{{ else }}{{ $_ := set $byName $key $value }}{{ end }}
{{- end }}
{{- $env := list }}
{{- range list (list "TENANT_NAME" .root.Release.Name) (list "TENANT_HOST" .root.Values.host) (list "COUNTER_URL" (and .all.counter "http://counter:8080")) (list "ORDER_BOOK_URL" (and .all.book "http://book:8080")) }}
  {{- if and (index . 1) (not (hasKey $byName (first .))) }}{{ $env = append $env (dict "name" (first .) "value" (index . 1)) }}{{ end }}
{{- end }}
{{- range $name, $value := $byName }}
  {{- if kindIs "map" $value }}{{ $env = append $env (dict "name" $name "valueFrom" $value) }}
  {{- else if not (kindIs "invalid" $value) }}{{ $env = append $env (dict "name" $name "value" (ternary $value (toJson $value) (kindIs "string" $value))) }}{{ end }}
{{- end }}
{{- concat $env (ternary .own.env list $isList) | toJson }}
{{- end }}

{{- define "tenant.SequenceCounter" -}}
replicas: {{ .plan.counter.replicas }}
{{ include "tenant.statefulSpec" . }}
{{- end }}

{{- define "tenant.OrderBook" -}}
{{- $backup := deepCopy (.own.backup | default dict) }}
{{- if not (or $backup.target (((.own.spec).backup).target)) }}
  {{- $_ := set $backup "target" (dict "volume" (dict "claimName" "book-backups")) }}
{{- end -}}
symbols: {{ toJson .own.symbols }}
replicas: {{ .plan.book.replicas }}
cpu: {{ quote .plan.book.cpu }}
limits:
  maxOpenOrders: {{ int .plan.book.maxOpenOrders }}
storage:
  size: {{ .plan.book.storage }}
  {{- with .own.storageClassName }}
  storageClassName: {{ quote . }}
  {{- end }}
{{- if .own.host }}
expose: {{ include "tenant.expose" (list .root "book" .own) }}
{{- end }}
backup: {{ toJson $backup }}
{{ include "tenant.statefulSpec" . }}
{{- end }}

{{- /* The spec fields that the counter and the order book share. */}}
{{- define "tenant.statefulSpec" -}}
{{- $values := .root.Values -}}
channel: stable
upgrade: Fleet
{{ include "tenant.maintenance" .root }}
auth:
  {{- if $values.auth.jwt }}
  jwt: {{ merge (dict "audience" (printf "%s.%s" .name (include "tenant.namespace" .root))) $values.auth.jwt | toJson }}
  {{- else if $values.auth.allowAnonymous }}
  allowAnonymous: true
  {{- if $values.auth.allowAnonymousExposure }}
  allowAnonymousExposure: true
  {{- end }}
  {{- end }}
{{- with $values.tracing }}
tracing: {{ toJson . }}
{{- end }}
networkPolicy:
  mode: Managed
deletionPolicy: Retain
{{- end }}
