# Access in the operator's own namespace: the leader election Lease, and the records of what counters and order books have issued.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sluice-operator-leader-election
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [sluice-operator]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [sluice-issued-0, sluice-issued-1, sluice-issued-2, sluice-issued-3,
      sluice-issued-4, sluice-issued-5, sluice-issued-6, sluice-issued-7,
      sluice-issued-8, sluice-issued-9, sluice-issued-a, sluice-issued-b,
      sluice-issued-c, sluice-issued-d, sluice-issued-e, sluice-issued-f]
    verbs: [get, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sluice-operator-leader-election
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: sluice-operator-leader-election
subjects:
  - kind: ServiceAccount
    name: sluice-operator
