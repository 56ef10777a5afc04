# The Node.js sample app. `./deploy-apps node-app` fills in version and image; docs/app-deployment/README.md explains the fields.
apiVersion: sluice.dev/v1alpha1
kind: AppDeployment
metadata:
  name: node-app
spec:
  version: "1.0.0"
  image: sluice/node-app:1.0.0
  replicas: 3
  ports:
    - { name: http, containerPort: 8080 }
    - { name: metrics, containerPort: 9090 }
  drain: { mode: Auto, quietSeconds: 3, deadlineSeconds: 300 }
  template:
    spec:
      containers:
        - name: app
          securityContext: { readOnlyRootFilesystem: true }
          resources:
            requests: { cpu: 20m, memory: 64Mi }
            limits: { memory: 192Mi }
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 2
          livenessProbe:
            httpGet: { path: /healthz, port: metrics }
