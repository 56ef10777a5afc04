# kind applies this file to every cluster.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: standard
  annotations: { storageclass.kubernetes.io/is-default-class: "true" }
provisioner: rancher.io/local-path
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: local-volumes, namespace: kube-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: local-volumes }
rules:
  - { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [watch] }
  - { apiGroups: [""], resources: [persistentvolumes], verbs: [watch, create, delete] }
  - { apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: local-volumes }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: local-volumes }
subjects: [{ kind: ServiceAccount, name: local-volumes, namespace: kube-system }]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: local-volumes, namespace: kube-system }
spec:
  selector:
    matchLabels: { app: local-volumes }
  template:
    metadata:
      labels: { app: local-volumes }
    spec:
      hostNetwork: true
      priorityClassName: system-node-critical
      serviceAccountName: local-volumes
      tolerations: [{ operator: Exists }]
      containers:
        - name: volumes
          image: IMAGE
          command: [agent, volumes]
          env:
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
          resources:
            requests: { cpu: 10m, memory: 16Mi }
          volumeMounts: [{ name: volumes, mountPath: /var/local-path-provisioner }]
      volumes: [{ name: volumes, hostPath: { path: /var/local-path-provisioner, type: DirectoryOrCreate } }]
