apiVersion: sluice.dev/v1alpha1
kind: AppDeployment
metadata:
  name: history
spec:
  version: "1.1.0"
  image: sluice/trade-history:1.1.0
  replicas: 2
  ports: [{ name: http, containerPort: 8080 }]
  # The order book keeps its connections open, and the history finishes its requests on SIGTERM.
  drain: { mode: Request }
  template:
    spec:
      containers:
        - name: app
          args:
            - serve
            - --allow-anonymous
            - --database-file=/secrets/stores/database-url
            - "--host=::"
            - --admin-port=9090
          ports: [{ name: metrics, containerPort: 9090 }]
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 2
          securityContext: { readOnlyRootFilesystem: true }
          resources:
            requests: { cpu: 100m, memory: 128Mi }
            limits: { memory: 256Mi }
          volumeMounts:
            - { name: stores, mountPath: /secrets/stores, readOnly: true }
      volumes:
        - { name: stores, secret: { secretName: history-stores } }
