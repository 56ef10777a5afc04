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
    accountEvents: { subject: events.exchange }
    stream: { size: 512Mi }
    credentials: { secretName: nats-login }
    allowPlaintext: true
  history: { url: "http://history:8080", allowPlaintext: true }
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
