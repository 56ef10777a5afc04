# Access to cluster-scoped resources. It is read-only, except for the status and the pruning of FleetUpgrades.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sluice-operator-cluster-reader
rules:
  # To check whether the node of a draining pod is reachable.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list, watch]
  # To check whether the volumes of an OrderBook can be expanded.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get]
  - apiGroups: [sluice.dev]
    resources: [fleetupgrades]
    verbs: [get, list, watch, delete]
  - apiGroups: [sluice.dev]
    resources: [fleetupgrades/status]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: sluice-operator-cluster-reader
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: sluice-operator-cluster-reader
subjects:
  - kind: ServiceAccount
    name: sluice-operator
