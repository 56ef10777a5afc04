# Two named counters without an order between pods; they outlive an outage of the API server.
# Generated from operator/api by `make generate`; do not edit.

apiVersion: sluice.dev/v1alpha1
kind: SequenceCounter
metadata:
  name: tickets
spec:
  # Number of pods, 0 to 10.
  replicas: 2
  # Strict: each number is greater than all handed out before. Unique: no order between pods, survives a store outage. Confirmed: as Strict, whatever clocks do; each answer waits for the store. Gapless: as Confirmed and without gaps, for requests with an Idempotency-Key; needs Postgres.
  ordering: Unique
  # Version of the program in the pods; it must be in the image catalogue of the operator.
  version: "1.0.0"
  # Where the ledger lives: the record of which numbers are taken. It may change at any time: the replicas move the ledger while they hand out numbers.
  store:
    type: Lease
  # The counters, 1 to 32; one named default where the list is absent.
  counters:
    - name: default
      start: 1
      step: 1
    - name: refunds
      start: 1000000
      step: 10
  # A holder that is silent for so long is replaced (Strict), 2 to 60 seconds; shorter is faster and more nervous.
  leaseDurationSeconds: 3
  # Numbers kept in hand for so long without the store (Unique), 0 to 86400 seconds at the present rate.
  outageBudgetSeconds: 600
  # Who may call the service: callers with a token, or anybody. Required in a new resource.
  auth:
    allowAnonymous: true
