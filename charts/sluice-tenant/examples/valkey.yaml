# Gives a tenant its own Valkey at store:6379, with a volume. Only the tenant's pods can reach it.
extraObjects:
  store-service:
    apiVersion: v1
    kind: Service
    metadata: { name: store }
    spec: { selector: { app: store }, ports: [{ port: 6379 }] }
  store:
    apiVersion: apps/v1
    kind: StatefulSet
    spec:
      serviceName: store
      selector: { matchLabels: { app: store } }
      template:
        metadata: { labels: { app: store } }
        spec:
          securityContext: { runAsNonRoot: true, runAsUser: 999, fsGroup: 999, seccompProfile: { type: RuntimeDefault } }
          containers:
            - name: valkey
              image: valkey/valkey:8.1.3
              command: [valkey-server, --dir, /data, --appendonly, "yes", --protected-mode, "no"]
              readinessProbe: { tcpSocket: { port: 6379 } }
              securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
              volumeMounts: [{ name: data, mountPath: /data }]
      volumeClaimTemplates:
        - metadata: { name: data }
          spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
