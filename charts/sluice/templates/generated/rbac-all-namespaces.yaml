{{- /* Generated from config/rbac/rules/role.yaml, config/rbac/cluster-role-binding.yaml, config/rbac/cluster-reader.yaml by `make generate`; do not edit. */}}
{{- if not .Values.watchNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sluice-operator
  labels: {{ include "sluice.labels" (list $ (dict "app.kubernetes.io/part-of" "sluice")) }}
rules:
  - apiGroups:
      - sluice.dev
    resources:
      - appdeployments
      - sequencecounters
      - orderbooks
    verbs:
      - get
      - list
      - watch
      - patch
  - apiGroups:
      - sluice.dev
    resources:
      - appdeployments/status
      - sequencecounters/status
      - orderbooks/status
    verbs:
      - patch
  - apiGroups:
      - sluice.dev
    resources:
      - backups
    verbs:
      - get
      - list
      - watch
      - create
      - delete
  - apiGroups:
      - sluice.dev
    resources:
      - backups/status
    verbs:
      - patch
  - apiGroups:
      - sluice.dev
    resources:
      - appdeployments/finalizers
      - sequencecounters/finalizers
      - orderbooks/finalizers
    verbs:
      - update
  - apiGroups:
      - apps
    resources:
      - replicasets
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - ""
    resources:
      - services
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - ""
    resources:
      - pods
    verbs:
      - get
      - list
      - watch
      - patch
      - delete
  - apiGroups:
      - ""
    resources:
      - pods/status
    verbs:
      - patch
  - apiGroups:
      - autoscaling
    resources:
      - horizontalpodautoscalers
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - policy
    resources:
      - poddisruptionbudgets
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - batch
    resources:
      - jobs
    verbs:
      - get
      - list
      - watch
      - create
      - delete
  - apiGroups:
      - apps
    resources:
      - deployments
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - ""
    resources:
      - configmaps
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - networking.k8s.io
    resources:
      - ingresses
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - gateway.networking.k8s.io
    resources:
      - httproutes
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - apps
    resources:
      - statefulsets
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - ""
    resources:
      - serviceaccounts
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - rbac.authorization.k8s.io
    resources:
      - roles
      - rolebindings
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - networking.k8s.io
    resources:
      - networkpolicies
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - ""
    resources:
      - persistentvolumeclaims
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - ""
    resources:
      - resourcequotas
    verbs:
      - list
  - apiGroups:
      - events.k8s.io
    resources:
      - events
    verbs:
      - list
      - create
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: sluice-operator
  labels: {{ include "sluice.labels" (list $ (dict "app.kubernetes.io/part-of" "sluice")) }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: sluice-operator
subjects:
  - kind: ServiceAccount
    name: sluice-operator
    namespace: {{ quote $.Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sluice-operator-cluster-reader
  labels: {{ include "sluice.labels" (list $ (dict "app.kubernetes.io/part-of" "sluice")) }}
rules:
  - apiGroups:
      - ""
    resources:
      - nodes
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - storage.k8s.io
    resources:
      - storageclasses
    verbs:
      - get
  - apiGroups:
      - sluice.dev
    resources:
      - fleetupgrades
    verbs:
      - get
      - list
      - watch
      - delete
  - apiGroups:
      - sluice.dev
    resources:
      - fleetupgrades/status
    verbs:
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: sluice-operator-cluster-reader
  labels: {{ include "sluice.labels" (list $ (dict "app.kubernetes.io/part-of" "sluice")) }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: sluice-operator-cluster-reader
subjects:
  - kind: ServiceAccount
    name: sluice-operator
    namespace: {{ quote $.Release.Namespace }}
{{- end }}
