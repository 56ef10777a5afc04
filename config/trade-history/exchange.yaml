apiVersion: sluice.dev/v1alpha1
kind: OrderBook
metadata:
  name: exchange
spec:
  auth: { allowAnonymous: true }
  symbols:
    - { name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001" }
  publish:
    type: JetStream
    addresses: ["nats://nats:4222"]
    subject: trades.exchange
    credentials: { secretName: nats-login }
    allowPlaintext: true
  backup:
    schedule: 0 * * * *
    target:
      volume: { claimName: exchange-backups }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: exchange-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 5Gi }
---
apiVersion: sluice.dev/v1alpha1
kind: SequenceCounter
metadata:
  name: order-ids
spec:
  replicas: 1
  auth: { allowAnonymous: true }
  counters:
    - { name: default, format: { prefix: ORD-, padding: 6 } }
