# Only the permissions that the controllers need: no Secrets, exec or wildcards. The test beside the operator
# (operator/rbac.test.ts) compares this list with what the controllers declare. config/namespaced converts it to a Role.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: sluice-operator
rules:
  - apiGroups: [sluice.dev]
    resources: [appdeployments, sequencecounters, orderbooks]
    verbs: [get, list, watch, patch]
  - apiGroups: [sluice.dev]
    resources: [appdeployments/status, sequencecounters/status, orderbooks/status]
    verbs: [patch]
  # Backup: the status of users' requests, and the records of scheduled snapshots.
  - apiGroups: [sluice.dev]
    resources: [backups]
    verbs: [get, list, watch, create, delete]
  - apiGroups: [sluice.dev]
    resources: [backups/status]
    verbs: [patch]
  # Where OwnerReferencesPermissionEnforcement is on, an owner reference that blocks deletion needs this.
  - apiGroups: [sluice.dev]
    resources: [appdeployments/finalizers, sequencecounters/finalizers, orderbooks/finalizers]
    verbs: [update]
  # AppDeployment: revisions, endpoints, autoscaler, and a disruption budget that may be switched off. Its pods are retired one by one, and carry a finalizer.
  - apiGroups: [apps]
    resources: [replicasets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [services]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch, patch, delete]
  # The readiness gate of pods that must start before they receive traffic (strategy BlueGreen).
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch, delete]
  # The Jobs that run release gates.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch, create, delete]
  # The Deployment without replicas through which Reloader restarts an AppDeployment.
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get, list, watch, create, patch, delete]
  # The configuration of counters and order books, and the snapshots of an AppDeployment's spec.configMaps.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list, watch, create, patch, delete]
  # The Ingresses and HTTPRoutes for spec.expose.
  - apiGroups: [networking.k8s.io]
    resources: [ingresses]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [httproutes]
    verbs: [get, list, watch, create, patch, delete]
  # An OrderBook's StatefulSet is recreated, without its pods, to change its immutable volume claim template.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch, create, patch, delete]
  # ServiceAccounts, Roles and RoleBindings, which only the garbage collector deletes. OwnerReferencesPermissionEnforcement
  # requires the verb delete to adopt one after a restore. The admission policy denies the operator an actual deletion.
  - apiGroups: [""]
    resources: [serviceaccounts]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles, rolebindings]
    verbs: [get, list, watch, create, patch, delete]
  # OrderBook and SequenceCounter: NetworkPolicies, which are deleted when spec.networkPolicy.mode is Disabled.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, patch, delete]
  # SequenceCounter: its ledger (compare-and-swap by update). SequenceCounter and OrderBook: the reports of their members. The pods' own Roles must be
  # a subset of this rule, or the API server rejects them as a privilege escalation.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch, create, update, patch, delete]
  # OrderBook: its volumes outlive it unless deletionPolicy is Delete. Expansion depends on their StorageClass (cluster-reader.yaml).
  # A volume is deleted only to reinitialize a member while all others serve, after the backups hold all of its data
  # (restore in place, demotion), or with its book under deletionPolicy Delete. A claim that was never bound is deleted
  # to follow a corrected spec. Only the claim of a backup target is created directly.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, list, watch, create, patch, delete]
  # OrderBook: a file journal is converted only if the pod with the Raft sidecar fits the quotas.
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [list]
  # A StatefulSet reports a rejected pod only in an event, which the operator lists to show the cause in the status.
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [list, create, patch]
