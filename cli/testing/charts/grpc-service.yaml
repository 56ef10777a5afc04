# A gRPC microservice: plain labels, an unnamed container port, and a read-only root file system.
apiVersion: apps/v1
kind: Deployment
metadata: { name: pricing, labels: { app: pricing } }
spec:
  selector: { matchLabels: { app: pricing } }
  template:
    metadata:
      labels: { app: pricing }
      annotations: { sidecar.istio.io/rewriteAppHTTPProbers: "true" }
    spec:
      terminationGracePeriodSeconds: 5
      securityContext: { fsGroup: 1000, runAsGroup: 1000, runAsNonRoot: true, runAsUser: 1000 }
      containers:
        - name: server
          image: sluice/node-app:1.0.0
          securityContext: { privileged: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          ports: [{ containerPort: 8080 }]
          env:
            - { name: TRACING, value: "off" }
          readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2 }
          resources: { requests: { cpu: 10m, memory: 64Mi }, limits: { memory: 256Mi } }
---
apiVersion: v1
kind: Service
metadata: { name: pricing, labels: { app: pricing } }
spec:
  selector: { app: pricing }
  ports: [{ name: grpc, port: 50051, targetPort: 8080, appProtocol: kubernetes.io/h2c }]
