# An order book with verified backups to a volume, and 30 days of point-in-time recovery.
# Generated from operator/api by `make generate`; do not edit.

apiVersion: sluice.dev/v1alpha1
kind: OrderBook
metadata:
  name: options
spec:
  # Instruments traded on this order book, 1 to 256. To remove a symbol, move its name to delistedSymbols.
  symbols:
    - name: BTC-PUT
      tickSize: "0.5"
      lotSize: "0.001"
  # Continuous backup: every command is archived within seconds, and snapshots are taken on a schedule.
  backup:
    schedule: 0 * * * *
    target:
      volume:
        claimName: options-backups
    initialVolumeSize: 5Gi
  # Client authentication. Set exactly one of jwt and allowAnonymous. Required for new resources.
  auth:
    allowAnonymous: true
