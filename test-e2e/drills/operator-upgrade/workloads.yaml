# Resources as a user of the previous release wrote them. The drill adds the app's image.
apiVersion: sluice.dev/v1alpha1
kind: AppDeployment
metadata: { name: shop }
spec:
  version: "1.0.0"
  replicas: 2
  ports: [{ name: http, containerPort: 8080 }]
  drain: { deadlineSeconds: 900 }
---
apiVersion: sluice.dev/v1alpha1
kind: SequenceCounter
metadata: { name: invoices }
spec:
  replicas: 3
  auth: { allowAnonymous: true }
---
apiVersion: sluice.dev/v1alpha1
kind: OrderBook
metadata: { name: spot }
spec:
  replicas: 3
  symbols: [{ name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001" }]
  auth: { allowAnonymous: true }
  limits: { ordersPerSecondPerAccount: 100000 }
  balances: { assets: [{ name: BTC, decimals: 8 }, { name: EUR, decimals: 6 }] }
  backup: { schedule: 0 * * * *, target: { volume: { claimName: backups } } }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: backups }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: sluice.dev/v1alpha1
kind: OrderBook
metadata: { name: single }
spec:
  symbols: [{ name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001" }]
  auth: { allowAnonymous: true }
