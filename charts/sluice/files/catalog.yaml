# The image of each version. Generated from operator/api/releases.ts by `make generate`.
drain: sluice/drain:1.1.0
orderBook:
  1.0.0: sluice/order-book:1.0.0
  1.1.0: sluice/order-book:1.1.0
sequenceCounter:
  1.0.0: sluice/sequence-counter:1.0.0
  1.1.0: sluice/sequence-counter:1.1.0
