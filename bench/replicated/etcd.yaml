# Three etcd members with the durability of an order book: each syncs to its own volume, and they communicate over TLS.
apiVersion: v1
kind: Service
metadata: { name: etcd }
spec:
  selector: { app: etcd }
  ports: [{ port: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: peers }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: etcd }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: etcd }
spec:
  replicas: 3
  serviceName: peers
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: etcd } }
  template:
    metadata: { labels: { app: etcd } }
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1
      containers:
        - name: etcd
          image: ETCD_IMAGE
          command:
            - etcd
            - --name=$(POD)
            - --data-dir=/data/etcd
            - --listen-client-urls=http://0.0.0.0:8080
            - --advertise-client-urls=http://$(POD).peers:8080
            - --listen-peer-urls=https://0.0.0.0:2380
            - --initial-advertise-peer-urls=https://$(POD).peers:2380
            - --initial-cluster=etcd-0=https://etcd-0.peers:2380,etcd-1=https://etcd-1.peers:2380,etcd-2=https://etcd-2.peers:2380
            - --peer-auto-tls
            - --log-level=error
          env: [{ name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }]
          # The CPU request and the probe interval are those of an order book's pod.
          resources: { requests: { cpu: 200m } }
          readinessProbe: { httpGet: { path: /readyz, port: 8080 }, periodSeconds: 2 }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
