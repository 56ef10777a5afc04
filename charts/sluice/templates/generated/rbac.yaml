{{- /* Generated from config/rbac/service-account.yaml, config/rbac/leader-election.yaml, config/rbac/user-roles.yaml by `make generate`; do not edit. */}}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: sluice-operator
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "sluice.labels" (list $ (dict "app.kubernetes.io/part-of" "sluice")) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sluice-operator-leader-election
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "sluice.labels" (list $ (dict "app.kubernetes.io/part-of" "sluice")) }}
rules:
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    verbs:
      - create
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    resourceNames:
      - sluice-operator
    verbs:
      - get
      - update
  - apiGroups:
      - ""
    resources:
      - configmaps
    resourceNames:
      - sluice-issued-0
      - sluice-issued-1
      - sluice-issued-2
      - sluice-issued-3
      - sluice-issued-4
      - sluice-issued-5
      - sluice-issued-6
      - sluice-issued-7
      - sluice-issued-8
      - sluice-issued-9
      - sluice-issued-a
      - sluice-issued-b
      - sluice-issued-c
      - sluice-issued-d
      - sluice-issued-e
      - sluice-issued-f
    verbs:
      - get
      - create
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sluice-operator-leader-election
  namespace: {{ quote $.Release.Namespace }}
  labels: {{ include "sluice.labels" (list $ (dict "app.kubernetes.io/part-of" "sluice")) }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: sluice-operator-leader-election
subjects:
  - kind: ServiceAccount
    name: sluice-operator
    namespace: {{ quote $.Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sluice-view
  labels: {{ include "sluice.labels" (list $ (dict "rbac.authorization.k8s.io/aggregate-to-view" "true" "app.kubernetes.io/part-of" "sluice")) }}
rules:
  - apiGroups:
      - sluice.dev
    resources:
      - appdeployments
      - sequencecounters
      - orderbooks
      - backups
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - sluice.dev
    resources:
      - appdeployments/status
      - appdeployments/scale
      - sequencecounters/status
      - sequencecounters/scale
      - orderbooks/status
      - orderbooks/scale
      - backups/status
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sluice-edit
  labels: {{ include "sluice.labels" (list $ (dict "rbac.authorization.k8s.io/aggregate-to-edit" "true" "app.kubernetes.io/part-of" "sluice")) }}
rules:
  - apiGroups:
      - sluice.dev
    resources:
      - appdeployments
      - sequencecounters
      - orderbooks
      - backups
    verbs:
      - create
      - update
      - patch
      - delete
      - deletecollection
  - apiGroups:
      - sluice.dev
    resources:
      - appdeployments/scale
      - sequencecounters/scale
      - orderbooks/scale
    verbs:
      - update
      - patch
