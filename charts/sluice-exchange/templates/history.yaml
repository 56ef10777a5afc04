{{- $name := .Release.Name }}
{{- $history := .Values.history }}
{{- $book := include "exchange.book" . | fromJson }}
{{- $publish := $book.publish }}
apiVersion: sluice.dev/v1alpha1
kind: AppDeployment
metadata:
  name: {{ $name }}-history
spec:
  {{- include "exchange.release" . | nindent 2 }}
  replicas: {{ $history.serve.replicas }}
  ports: [{ name: https, containerPort: 8080 }]
  # The order book keeps its connections open, and the history finishes its requests on SIGTERM.
  drain: { mode: Request }
  # The history reads auth.json at startup, so a revoked token must start a rollout.
  configMaps: [{ name: {{ $name }}-trust }]
  template:
    metadata:
      labels: { client.sluice.dev/{{ $name }}: "true" }
    spec:
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      containers:
        - {{ include "exchange.serverContainer" . | nindent 10 | trim }}
          resources: {{ toJson $history.serve.resources }}
          args:
            - serve
            {{- include "exchange.databaseFlags" . | nindent 12 }}
            - --auth-file=/etc/trust/auth.json
            - --book-url={{ include "exchange.bookURL" . }}
            - --book-ca=/etc/trust/ca.crt
            - --tls-cert=/secrets/tls/tls.crt
            - --tls-key=/secrets/tls/tls.key
            - --public-market-data={{ $book.publicMarketData | default false }}
            - "--host=::"
            - --admin-port=9090
            {{- range $history.serve.args }}
            - {{ quote . }}
            {{- end }}
          volumeMounts:
            - { name: database, mountPath: /secrets/database, readOnly: true }
            - { name: tls, mountPath: /secrets/tls, readOnly: true }
            - { name: trust, mountPath: /etc/trust, readOnly: true }
      volumes:
        {{- include "exchange.databaseVolume" . | nindent 8 }}
        - { name: tls, secret: { secretName: {{ $name }}-tls } }
        - { name: trust, configMap: { name: {{ $name }}-trust } }
---
{{- /* The files for the broker: the field of spec.publish that names a Secret, its key, and the flag of ingest. */}}
{{- $files := list }}
{{- range list (list "credentials" "sluice.dev_broker-credentials" "credentials") (list "ca" "ca.crt" "ca") (list "clientCertificate" "tls.crt" "cert") (list "clientCertificate" "tls.key" "key") }}
  {{- if get $publish (first .) }}
    {{- $files = append $files (dict "secret" (get $publish (first .)).secretName "key" (index . 1) "flag" (last .)) }}
  {{- end }}
{{- end }}
apiVersion: sluice.dev/v1alpha1
kind: AppDeployment
metadata:
  name: {{ $name }}-ingest
spec:
  {{- include "exchange.release" . | nindent 2 }}
  ports: []
  template:
    spec:
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      containers:
        - {{ include "exchange.serverContainer" . | nindent 10 | trim }}
          resources: {{ toJson $history.ingest.resources }}
          args:
            - ingest
            {{- include "exchange.databaseFlags" . | nindent 12 }}
            - --stream={{ $publish.addresses | default list | first }}
            - --events-subject={{ $publish.accountEvents.subject }}
            - --allow-plaintext={{ $publish.allowPlaintext | default false }}
            {{- range $files }}
            - --stream-{{ .flag }}=/secrets/files/stream-{{ .flag }}
            {{- end }}
            - "--host=::"
            - --admin-port=9090
            {{- range $history.ingest.args }}
            - {{ quote . }}
            {{- end }}
          volumeMounts:
            - { name: database, mountPath: /secrets/database, readOnly: true }
            - { name: files, mountPath: /secrets/files, readOnly: true }
      volumes:
        {{- include "exchange.databaseVolume" . | nindent 8 }}
        - name: files
          projected:
            sources:
              {{- range $files }}
              - secret: { name: {{ quote .secret }}, items: [{ key: {{ .key }}, path: stream-{{ .flag }} }] }
              {{- end }}
              {{- range $file, $key := $history.ingest.secretFiles }}
              - secret: { name: {{ include "exchange.secret" $ | quote }}, items: [{ key: {{ quote $key }}, path: {{ quote $file }} }] }
              {{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-history
spec:
  podSelector:
    matchExpressions:
      - { key: sluice.dev/app-deployment, operator: In, values: [{{ $name }}-history, {{ $name }}-ingest] }
  policyTypes: [Ingress]
  ingress:
    # Clients reach the history through the order book.
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: order-book, app.kubernetes.io/instance: {{ quote $name }} }
      ports: [{ protocol: TCP, port: 8080 }]
    # The port of the drain agent.
    - from:
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: {{ quote .Values.operatorNamespace }} }
      ports: [{ protocol: TCP, port: 29090 }]
    - from:
        - namespaceSelector:
            matchLabels: { metrics.sluice.dev/scraper: "true" }
          podSelector:
            matchLabels: { metrics.sluice.dev/scraper: "true" }
        {{- range .Values.scraperPeers }}
        - {{ toJson . }}
        {{- end }}
      ports: [{ protocol: TCP, port: 9090 }]
