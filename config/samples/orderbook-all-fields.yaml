# An order book that shows most optional fields. docs/reference/order-book.md lists all of them.
# Generated from operator/api by `make generate`; do not edit.

apiVersion: sluice.dev/v1alpha1
kind: OrderBook
metadata:
  name: spot-tuned
spec:
  # Instruments traded on this order book, 1 to 256. To remove a symbol, move its name to delistedSymbols.
  symbols:
    - name: BTC-EUR
      tickSize: "0.01"
      lotSize: "0.0001"
      risk:
        maxQuantity: "10"
        maxNotional: "500000"
        maxOpenNotional: "2000000"
        maxPriceDistance: 5%
  # Version of the Sluice workload to run. Must be listed in the operator’s image catalog. The default is stored when the resource is created, so an operator upgrade does not change it.
  version: "1.1.0"
  # Number of members (pods), an odd number from 1 to 9. Up to five members vote, and an order is acknowledged once a majority of the voters has it on disk.
  replicas: 1
  # Write-ahead journal that stores every command (such as an order or a cancellation) before it is acknowledged.
  journal:
    fsync: EveryBatch
    snapshotEvery: 1000000
  # Persistent volume of each member (pod).
  storage:
    size: 2Gi
  # Order and rate limits, per account and for the order book as a whole.
  limits:
    maxOrdersPerAccount: 10000
    ordersPerSecondPerAccount: 1000
    maxOpenOrders: 250000
    maxPending: 10000
  # CPU request of the order-book container, 10m to 64. Defaults to 100m. Its Raft sidecar requests a fifth of that, but at least 50m or all of a smaller value. The requests in spec.pod take precedence.
  cpu: 100m
  # Pauses the rollout at its current state: healthy pods and volumes are not replaced. Failed pods are still replaced.
  paused: false
  # Keeps the order book hibernated, also before its first start. Ready is then True, as for a resource that is scaled to zero.
  suspend: false
  # Per-account overrides of the order, rate and risk limits, and of the fees. At most 1000.
  accounts:
    - name: alice
      maxOrders: 100
      ordersPerSecond: 50
      risk:
        - symbol: BTC-EUR
          maxQuantity: "1"
  # Enables the binary order entry protocol, for clients that need more throughput than HTTP provides.
  binary:
    port: 8090
  # Publishes each trade exactly once to a message broker. Trades are buffered on disk while the broker is unavailable.
  publish:
    type: JetStream
    addresses:
      - nats://nats:4222
    subject: trades.spot-tuned
    credentials:
      secretName: nats-login
    allowPlaintext: true
    stream:
      replicas: 1
      size: 1Gi
    outboxSize: 256Mi
  # Continuous backup: every command is archived within seconds, and snapshots are taken on a schedule.
  backup:
    schedule: 0 * * * *
    target:
      s3:
        bucket: books
        prefix: spot
        endpoint: https://minio.storage:9000
        secretName: backups
    encryption:
      secretName: backups
    retentionDays: 30
    verify: true
  # Client authentication. Set exactly one of jwt and allowAnonymous. Required for new resources.
  auth:
    allowAnonymous: true
  # What happens to the volumes when this resource is deleted. Retain keeps them. Delete removes them, with all orders and trades.
  deletionPolicy: Retain
