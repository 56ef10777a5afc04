# An application as a team would have it before Sluice. IMAGE is replaced with the sample app's image.
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/name: shop } }
  template:
    metadata: { labels: { app.kubernetes.io/name: shop } }
    spec:
      imagePullSecrets: [{ name: registry }]
      securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: server
          image: IMAGE
          ports: [{ name: http, containerPort: 8080 }, { name: metrics, containerPort: 9090 }]
          readinessProbe: { httpGet: { path: /readyz, port: metrics }, periodSeconds: 2, timeoutSeconds: 10 }
          resources: { requests: { cpu: 50m, memory: 32Mi }, limits: { cpu: 1, memory: 128Mi } }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
---
apiVersion: v1
kind: Service
metadata: { name: shop }
spec:
  type: NodePort
  selector: { app.kubernetes.io/name: shop }
  ports: [{ name: http, port: 80, targetPort: http }]
