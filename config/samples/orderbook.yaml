# A single-member order book with two symbols, which can be scaled up without downtime.
# Generated from operator/api by `make generate`; do not edit.

apiVersion: sluice.dev/v1alpha1
kind: OrderBook
metadata:
  name: spot
spec:
  # Instruments traded on this order book, 1 to 256. To remove a symbol, move its name to delistedSymbols.
  symbols:
    - name: BTC-EUR
      tickSize: "0.01"
      lotSize: "0.0001"
    - name: ETH-EUR
      tickSize: "0.01"
      lotSize: "0.001"
  # Client authentication. Set exactly one of jwt and allowAnonymous. Required for new resources.
  auth:
    allowAnonymous: true
