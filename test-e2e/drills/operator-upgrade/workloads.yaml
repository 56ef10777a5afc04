# Resources as a user of the previous release wrote them. The drill adds the app's image, and the stores of spot and invoices.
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
kind: AppDeployment
metadata: { name: portal }
spec:
  version: "1.0.0"
  upgrade: Fleet
  replicas: 1
  ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: sluice.dev/v1alpha1
kind: SequenceCounter
metadata: { name: invoices }
spec:
  channel: stable
  upgrade: Fleet
  replicas: 3
  auth: { allowAnonymous: true }
---
apiVersion: sluice.dev/v1alpha1
kind: SequenceCounter
metadata: { name: tickets }
spec:
  channel: stable
  upgrade: Fleet
  replicas: 2
  auth: { allowAnonymous: true }
---
apiVersion: sluice.dev/v1alpha1
kind: SequenceCounter
metadata: { name: pinned-numbers }
spec:
  version: "1.0.0"
  replicas: 2
  auth: { allowAnonymous: true }
---
apiVersion: sluice.dev/v1alpha1
kind: OrderBook
metadata: { name: spot }
spec:
  channel: stable
  upgrade: Fleet
  replicas: 3
  symbols: [{ name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001" }]
  auth: { allowAnonymous: true }
  limits: { ordersPerSecondPerAccount: 100000 }
  balances: { assets: [{ name: BTC, decimals: 8 }, { name: EUR, decimals: 6 }] }
---
apiVersion: sluice.dev/v1alpha1
kind: OrderBook
metadata: { name: pinned-book }
spec:
  version: "1.0.0"
  replicas: 3
  symbols: [{ name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001" }]
  auth: { allowAnonymous: true }
  limits: { ordersPerSecondPerAccount: 100000 }
---
# The previous release gives this book a file journal.
apiVersion: sluice.dev/v1alpha1
kind: OrderBook
metadata: { name: single }
spec:
  channel: stable
  upgrade: Fleet
  symbols: [{ name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001" }]
  auth: { allowAnonymous: true }
