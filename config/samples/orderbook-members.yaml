# A highly available order book: three members, of which any one can fail.
# Generated from operator/api by `make generate`; do not edit.

apiVersion: sluice.dev/v1alpha1
kind: OrderBook
metadata:
  name: futures
spec:
  # Instruments traded on this order book, 1 to 256. To remove a symbol, move its name to delistedSymbols.
  symbols:
    - name: BTC-PERP
      tickSize: "0.5"
      lotSize: "0.001"
  # Number of members (pods), an odd number from 1 to 9. Up to five members vote, and an order is acknowledged once a majority of the voters has it on disk.
  replicas: 3
  # Client authentication. Set exactly one of jwt and allowAnonymous. Required for new resources.
  auth:
    allowAnonymous: true
