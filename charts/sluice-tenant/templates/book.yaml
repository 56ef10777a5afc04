{{- $plan := include "tenant.plan" . | fromYaml }}
{{- $backup := deepCopy .Values.book.backup }}
{{- if not $backup.target }}
  {{- $_ := set $backup "target" (dict "volume" (dict "claimName" "book-backups")) }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: book-backups
  {{- include "tenant.metadata" . | nindent 2 }}
  {{- include "tenant.keep" . | nindent 2 }}
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.book.storageClassName }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests:
      storage: {{ $plan.book.backupStorage }}
---
{{- end }}
apiVersion: sluice.dev/v1alpha1
kind: OrderBook
metadata:
  name: book
  {{- include "tenant.metadata" . | nindent 2 }}
  {{- if .Values.suspended }}
  annotations:
    sluice.dev/hibernate: "true"
  {{- end }}
spec:
  symbols: {{ toJson .Values.book.symbols }}
  replicas: {{ $plan.book.replicas }}
  cpu: {{ quote $plan.book.cpu }}
  limits:
    maxOpenOrders: {{ int $plan.book.maxOpenOrders }}
  storage:
    size: {{ $plan.book.storage }}
    {{- with .Values.book.storageClassName }}
    storageClassName: {{ quote . }}
    {{- end }}
  {{- if .Values.book.host }}
  expose: {{ include "tenant.expose" (list . "book" .Values.book) }}
  {{- end }}
  backup: {{ toJson $backup }}
  {{- include "tenant.statefulSpec" (list . "book") | nindent 2 }}
