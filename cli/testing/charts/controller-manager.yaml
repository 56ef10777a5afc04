# A Kubernetes controller: it needs its ServiceAccount token, and its Service has another name than the Deployment.
apiVersion: v1
kind: ServiceAccount
metadata: { name: widgets }
---
apiVersion: v1
kind: Service
metadata: { name: widgets-webhook }
spec:
  selector: { control-plane: widgets }
  ports: [{ port: 443, targetPort: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: widgets-controller-manager }
spec:
  replicas: 1
  revisionHistoryLimit: 3
  selector: { matchLabels: { control-plane: widgets } }
  template:
    metadata:
      labels: { control-plane: widgets }
    spec:
      serviceAccountName: widgets
      securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      initContainers:
        - name: check-token
          image: sluice/node-app:1.0.0
          command: [node, -e, "fs.accessSync('/var/run/secrets/kubernetes.io/serviceaccount/token')"]
      containers:
        - name: manager
          image: sluice/go-app:1.0.0
          env:
            - name: GOMEMLIMIT
              valueFrom: { resourceFieldRef: { containerName: manager, resource: limits.memory } }
          readinessProbe: { httpGet: { path: /readyz, port: 9090 }, timeoutSeconds: 10, periodSeconds: 2 }
          resources: { requests: { cpu: 10m, memory: 32Mi }, limits: { memory: 128Mi } }
