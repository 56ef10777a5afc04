{{- /* Renders nothing. Stops an install before it creates part of a tenant. */}}
{{- if contains "." .Release.Name }}
  {{- fail (printf "The release name %s becomes part of a namespace name, so it may not contain a dot." .Release.Name) }}
{{- end }}
{{- if eq .Release.Namespace (include "tenant.namespace" .) }}
  {{- fail "The tenant's owners can change the Secrets in their namespace, so the release may not be stored there. Use --namespace sluice-tenants." }}
{{- end }}
{{- $_ := required "Set host to the host name of the tenant's application." .Values.host }}
{{- $_ = required "Set app.image to the image of the application." .Values.app.image }}
{{- $_ = required "Set app.version to the version of the application." .Values.app.version }}
{{- if eq (empty .Values.expose.ingressClassName) (empty .Values.expose.gatewayName) }}
  {{- fail "Set exactly one of expose.ingressClassName and expose.gatewayName." }}
{{- end }}
{{- $routes := dict }}
{{- range $name, $resource := include "tenant.resources" . | fromJson }}
  {{- $spec := $resource.spec }}
  {{- if and (eq $name "book") (not $spec.symbols) }}
    {{- fail "Set book.symbols to the instruments of the tenant's order book, or book.enabled to false." }}
  {{- end }}
  {{- if ne $resource.kind "AppDeployment" }}
    {{- if or (not $spec.auth) (and $.Values.auth.jwt $.Values.auth.allowAnonymous) }}
      {{- fail (printf "Set exactly one of auth.jwt and auth.allowAnonymous, or %s.enabled to false." $name) }}
    {{- end }}
    {{- if and $spec.expose $spec.auth.allowAnonymous (not $spec.auth.allowAnonymousExposure) }}
      {{- fail (printf "With auth.allowAnonymous, anyone can use the exposed %s. Set auth.jwt, or auth.allowAnonymousExposure." $name) }}
    {{- end }}
    {{- if not $.Values.network.apiServer.cidrs }}
      {{- fail "Set network.apiServer.cidrs to the networks of the addresses that this command shows: kubectl get endpointslice kubernetes -n default. On EKS, also add the ClusterIP of the Service kubernetes." }}
    {{- end }}
  {{- end }}
  {{- with $spec.expose }}
    {{- $route := printf "%s%s/" .host (.path | default "" | trimSuffix "/") }}
    {{- if hasKey $routes $route }}
      {{- fail (printf "%s and %s are both exposed at %s. Give one of them another host or path." (get $routes $route) $name $route) }}
    {{- end }}
    {{- $_ = set $routes $route $name }}
  {{- end }}
{{- end }}
