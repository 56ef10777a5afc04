# A DNS server: one port number for UDP and TCP, a headless Service for peers, and the node's resolver.
apiVersion: v1
kind: Service
metadata: { name: resolver-headless }
spec:
  clusterIP: None
  selector: { k8s-app: resolver }
  ports: [{ name: metrics, port: 9090 }]
---
apiVersion: v1
kind: Service
metadata: { name: resolver }
spec:
  selector: { k8s-app: resolver }
  ports:
    - { name: udp-53, port: 53, targetPort: dns, protocol: UDP }
    - { name: tcp-53, port: 53, targetPort: dns-tcp, protocol: TCP }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: resolver }
spec:
  strategy: { rollingUpdate: { maxUnavailable: 1, maxSurge: 25% } }
  selector: { matchLabels: { k8s-app: resolver } }
  template:
    metadata:
      labels: { k8s-app: resolver }
    spec:
      dnsPolicy: Default
      tolerations: [{ key: CriticalAddonsOnly, operator: Exists }]
      containers:
        - name: resolver
          image: sluice/go-app:1.0.0
          ports:
            - { name: dns, containerPort: 8080, protocol: UDP }
            - { name: dns-tcp, containerPort: 8080, protocol: TCP }
            - { name: metrics, containerPort: 9090 }
          livenessProbe: { httpGet: { path: /healthz, port: metrics }, initialDelaySeconds: 60, timeoutSeconds: 10 }
          readinessProbe: { httpGet: { path: /readyz, port: metrics }, timeoutSeconds: 10, periodSeconds: 2 }
