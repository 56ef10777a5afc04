apiVersion: sluice.dev/v1alpha1
kind: AppDeployment
metadata:
  name: history-ingest
spec:
  version: "1.1.0"
  image: sluice/trade-history:1.1.0
  replicas: 1
  ports: []
  template:
    spec:
      containers:
        - name: app
          args:
            - ingest
            - --stream=nats://nats:4222
            - --stream-credentials=/secrets/nats/sluice.dev_broker-credentials
            - --events-subject=events.exchange
            - --database-file=/secrets/stores/database-url
            - --allow-plaintext
            - "--host=::"
            - --admin-port=9090
          ports: [{ name: metrics, containerPort: 9090 }]
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 2
          securityContext: { readOnlyRootFilesystem: true }
          resources:
            # Reads of recent fills fail if a busy node delays this process by five seconds.
            requests: { cpu: 250m, memory: 128Mi }
            limits: { memory: 512Mi }
          volumeMounts:
            - { name: stores, mountPath: /secrets/stores, readOnly: true }
            - { name: nats, mountPath: /secrets/nats, readOnly: true }
      volumes:
        - { name: stores, secret: { secretName: history-stores } }
        - { name: nats, secret: { secretName: nats-login } }
