# The built-in edit role is not used, because it can change NetworkPolicies.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: tenant-owner
  {{- include "tenant.metadata" . | nindent 2 }}
rules:
  - apiGroups: [sluice.dev]
    resources: [appdeployments, sequencecounters, orderbooks, backups]
    verbs: [create, update, patch, delete]
  - apiGroups: [sluice.dev]
    resources: [appdeployments/scale, sequencecounters/scale, orderbooks/scale]
    verbs: [update, patch]
  - apiGroups: [""]
    resources: [configmaps, secrets]
    verbs: [get, list, watch, create, update, patch, delete]
  # The remaining rules are for kubectl sluice book.
  - apiGroups: [""]
    resources: [pods]
    verbs: [patch, delete]
  - apiGroups: [""]
    resources: [pods/exec, pods/portforward]
    verbs: [get, create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: tenant-reader
  {{- include "tenant.metadata" . | nindent 2 }}
rules:
  - apiGroups: [sluice.dev]
    resources: ["*"]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [pods, pods/log, services, events, persistentvolumeclaims, resourcequotas, limitranges]
    verbs: [get, list, watch]
  - apiGroups: [apps, autoscaling, batch, coordination.k8s.io, events.k8s.io, networking.k8s.io, gateway.networking.k8s.io]
    resources: [replicasets, statefulsets, jobs, horizontalpodautoscalers, leases, events, ingresses, networkpolicies, httproutes]
    verbs: [get, list, watch]
{{- $owners := ternary list .Values.owners .Values.suspended }}
{{- range $role, $subjects := dict "tenant-owner" $owners "tenant-reader" (concat .Values.owners .Values.readers) }}
{{- if $subjects }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $role }}
  {{- include "tenant.metadata" $ | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $role }} }
subjects: {{ toJson $subjects }}
{{- end }}
{{- end }}
