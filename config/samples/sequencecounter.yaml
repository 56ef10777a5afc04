# Three pods that hand out numbers in strict order; POST /v1/next gives the next one.
# Generated from operator/api by `make generate`; do not edit.

apiVersion: sluice.dev/v1alpha1
kind: SequenceCounter
metadata:
  name: invoices
spec:
  # Number of pods, 0 to 10.
  replicas: 3
  # Strict: each number is greater than all handed out before. Unique: no order between pods, survives a store outage. Confirmed: as Strict, whatever clocks do; each answer waits for the store. Gapless: as Confirmed and without gaps, for requests with an Idempotency-Key; needs Postgres.
  ordering: Strict
  # Who may call the service: callers with a token, or anybody. Required in a new resource.
  auth:
    allowAnonymous: true
