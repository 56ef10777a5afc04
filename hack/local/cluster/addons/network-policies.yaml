# Runs kube-network-policies on every node. Based on the upstream install.yaml, without NRI, which is disabled in the
# containerd of these nodes, and with metrics on loopback only.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kube-network-policies
  namespace: kube-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kube-network-policies
rules:
  - apiGroups: [""]
    resources: [pods, namespaces]
    verbs: [list, watch]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kube-network-policies
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: kube-network-policies
subjects:
  - { kind: ServiceAccount, name: kube-network-policies, namespace: kube-system }
---
# Queues the first packet of each connection for the daemon, also on a kernel without CONFIG_NFT_QUEUE. Nothing else uses
# the `security` table, so it can be replaced as a whole.
apiVersion: v1
kind: ConfigMap
metadata:
  name: kube-network-policies
  namespace: kube-system
data:
  rules: |
    *security
    :FORWARD ACCEPT [0:0]
    -A FORWARD -p udp --dport 53 -j ACCEPT
    -A FORWARD -m conntrack --ctstate NEW -j NFQUEUE --queue-num 98 --queue-bypass
    COMMIT
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: kube-network-policies
  namespace: kube-system
  labels: { k8s-app: kube-network-policies }
spec:
  selector:
    matchLabels: { k8s-app: kube-network-policies }
  template:
    metadata:
      labels: { k8s-app: kube-network-policies }
    spec:
      hostNetwork: true
      priorityClassName: system-node-critical
      serviceAccountName: kube-network-policies
      tolerations:
        - { operator: Exists, effect: NoSchedule }
      initContainers:
        - name: queue
          image: IPTABLES
          imagePullPolicy: IfNotPresent
          command: [iptables-restore, /rules/rules]
          securityContext:
            privileged: true
          volumeMounts:
            - { name: rules, mountPath: /rules, readOnly: true }
      containers:
        - name: kube-network-policies
          image: IMAGE
          imagePullPolicy: IfNotPresent
          args:
            # The daemon would rewrite its own nftables rules whenever a pod of its node changes, and the kernel then drops
            # all queued packets. With the name of no node, it only evaluates the packets that the rule above queues.
            - --hostname-override=none
            - --nfqueue-id=98
            - --disable-nri
            # Allow traffic while the daemon restarts. This test cluster does not need enforcement during restarts.
            - --fail-open
            - --metrics-bind-address=127.0.0.1:9080
          resources:
            # Every new connection waits for this daemon. With a lower request than the workloads, it gets so little CPU
            # time on a busy node that connecting takes seconds.
            requests: { cpu: 100m, memory: 32Mi }
          securityContext:
            privileged: true
      volumes:
        - name: rules
          configMap: { name: kube-network-policies }
