# kind applies this file unless the default CNI is disabled. The next two comments make it set the pod subnet, and add
# CONTROL_PLANE_ENDPOINT to the DaemonSet.
# would you kindly template this file
# would you kindly patch this file
apiVersion: v1
kind: ServiceAccount
metadata: { name: kindnet, namespace: kube-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: kindnet }
rules:
  - { apiGroups: [""], resources: [nodes], verbs: [watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: kindnet }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: kindnet }
subjects: [{ kind: ServiceAccount, name: kindnet, namespace: kube-system }]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: kindnet, namespace: kube-system }
spec:
  selector:
    matchLabels: { app: kindnet }
  template:
    metadata:
      labels: { app: kindnet }
    spec:
      hostNetwork: true
      priorityClassName: system-node-critical
      serviceAccountName: kindnet
      tolerations: [{ operator: Exists }]
      containers:
        - name: network
          image: IMAGE
          command: [agent, network]
          env:
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            - { name: POD_SUBNET, value: "{{ .PodSubnet }}" }
          resources:
            requests: { cpu: 10m, memory: 16Mi }
          securityContext:
            capabilities: { add: [NET_ADMIN, NET_RAW] }
          volumeMounts: [{ name: cni, mountPath: /etc/cni/net.d }]
      volumes: [{ name: cni, hostPath: { path: /etc/cni/net.d, type: DirectoryOrCreate } }]
