apiVersion: sluice.dev/v1alpha1
kind: AppDeployment
metadata:
  name: history-ingest
spec:
  version: "1.0.0"
  image: sluice/trade-history:1.0.0
  replicas: 1
  ports: []
  template:
    spec:
      # The backups are on a ReadWriteOnce volume. With backups in S3, the pod can run on any node.
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { statefulset.kubernetes.io/pod-name: exchange-backup-0 }
      containers:
        - name: app
          args:
            - ingest
            - --stream=nats://nats:4222
            - --stream-credentials=/secrets/nats/sluice.dev_broker-credentials
            - --subject=trades.exchange
            - --backup-target=/backups
            - --book=$(NAMESPACE)/exchange
            - --database-file=/secrets/stores/database-url
            - --allow-plaintext
            - "--host=::"
            - --admin-port=9090
          env:
            - name: SLUICE_HISTORY_REDIS
              valueFrom: { secretKeyRef: { name: history-stores, key: redis-url } }
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
          ports: [{ name: metrics, containerPort: 9090 }]
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 2
          securityContext: { readOnlyRootFilesystem: true }
          resources:
            requests: { cpu: 50m, memory: 128Mi }
            limits: { memory: 1Gi }
          volumeMounts:
            - { name: stores, mountPath: /secrets/stores, readOnly: true }
            - { name: nats, mountPath: /secrets/nats, readOnly: true }
            - { name: backups, mountPath: /backups, readOnly: true }
      volumes:
        - { name: stores, secret: { secretName: history-stores } }
        - { name: nats, secret: { secretName: nats-login } }
        - { name: backups, persistentVolumeClaim: { claimName: exchange-backups } }
