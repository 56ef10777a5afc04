{{- $network := .Values.network }}
{{- $resources := include "tenant.resources" . | fromJson }}
# The operator adds the ingress rules of each counter and order book.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: tenant-default-deny
  {{- include "tenant.metadata" . | nindent 2 }}
  {{- include "tenant.keep" . | nindent 2 }}
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: tenant-egress
  {{- include "tenant.metadata" . | nindent 2 }}
  {{- /* Terminating pods still release their Leases and upload their last commands after an uninstall. */}}
  {{- include "tenant.keep" . | nindent 2 }}
spec:
  podSelector: {}
  policyTypes: [Egress]
  egress:
    - to: [{ podSelector: {} }]
    - {{ toJson $network.dns }}
    {{- if $network.apiServer.cidrs }}
    # Counters and order books elect their leaders with Leases.
    - to:
        {{- range $network.apiServer.cidrs }}
        - ipBlock: { cidr: {{ quote . }} }
        {{- end }}
      ports:
        {{- range $network.apiServer.ports }}
        - { protocol: TCP, port: {{ . }} }
        {{- end }}
    {{- end }}
    {{- range $network.egress }}
    - {{ toJson . }}
    {{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: tenant-applications
  {{- include "tenant.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchExpressions: [{ key: sluice.dev/app-deployment, operator: Exists }]
  policyTypes: [Ingress]
  ingress:
    - from: [{ podSelector: {} }]
    # The port of the drain agent.
    - from:
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: {{ quote $network.operatorNamespace }} }
      ports: [{ protocol: TCP, port: 29090 }]
    - from:
        - namespaceSelector:
            matchLabels: { metrics.sluice.dev/scraper: "true" }
          podSelector:
            matchLabels: { metrics.sluice.dev/scraper: "true" }
        {{- range $network.scraperPeers }}
        - {{ toJson . }}
        {{- end }}
      ports: [{ protocol: TCP, port: metrics }]
    {{- $isOpen := and $network.ingressFrom (not .Values.suspended) }}
    {{- $ports := list }}
    {{- range $resources }}
      {{- if and .spec.expose .spec.ports }}{{ $ports = append $ports (first .spec.ports).containerPort }}{{ end }}
    {{- end }}
    {{- if and $isOpen $ports }}
    - from: {{ toJson $network.ingressFrom }}
      ports:
        {{- range uniq $ports }}
        - { protocol: TCP, port: {{ . }} }
        {{- end }}
    {{- end }}
{{- range $name, $program := dict "book" "order-book" "counter" "sequence-counter" }}
{{- if and $isOpen (dig $name "spec" "expose" "" $resources) }}
---
# The resource's own spec.networkPolicy.clients cannot hold an ipBlock.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: tenant-{{ $name }}
  {{- include "tenant.metadata" $ | nindent 2 }}
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: {{ $program }}, app.kubernetes.io/instance: {{ $name }} }
  policyTypes: [Ingress]
  ingress:
    - from: {{ toJson $network.ingressFrom }}
      ports: [{ protocol: TCP, port: 8080 }]
{{- end }}
{{- end }}
{{- if .Values.extraObjects }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: tenant-extra-objects
  {{- include "tenant.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchExpressions:
      - { key: app.kubernetes.io/name, operator: NotIn, values: [order-book, order-book-backup, sequence-counter] }
  policyTypes: [Ingress]
  ingress:
    - from: [{ podSelector: {} }]
{{- end }}
