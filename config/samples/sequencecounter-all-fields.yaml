# Two named counters with Unique ordering, which keeps serving during an API server outage.
# Generated from operator/api by `make generate`; do not edit.

apiVersion: sluice.dev/v1alpha1
kind: SequenceCounter
metadata:
  name: tickets
spec:
  # Desired number of pods, 0 to 10.
  replicas: 2
  # Ordering guarantee. Strict: each number is greater than all numbers issued before it. Unique: numbers are not ordered across pods, but are still issued during a store outage. Confirmed: like Strict, but independent of clock drift, because each response waits for the store. Gapless: like Confirmed, with no gaps; requires the Postgres store and an Idempotency-Key header on each request.
  ordering: Unique
  # Version of the Sluice workload to run. Must be listed in the operator’s image catalog. The default is stored when the resource is created, so an operator upgrade does not change it.
  version: "1.1.0"
  # Data store of the ledger, the durable record of reserved numbers. Changing it migrates the ledger without downtime. Only ledgerName can be changed while ordering is Gapless.
  store:
    type: Lease
  # Named counters, 1 to 32. Defaults to one counter named "default". Requests without a name use the default counter: "default" if the list had it when the ledger was created, and otherwise its first entry at that time. A counter that is removed keeps its high-water mark, and continues there if it is added again. A cycling counter cannot be removed.
  counters:
    - name: default
      start: 1
      step: 1
    - name: refunds
      start: 1000000
      step: 10
  # With Strict or Confirmed ordering, how long the pod that issues numbers may be unresponsive before another pod takes over, 2 to 60 seconds. Lower values fail over faster but tolerate shorter delays.
  leaseDurationSeconds: 3
  # With Strict or Unique ordering, how long the pods can keep issuing numbers during an outage of the store or the API server, 0 to 86400 seconds. Pods reserve enough numbers for this period at the current request rate.
  outageBudgetSeconds: 600
  # Pauses the rollout at its current state: healthy pods and volumes are not replaced. Failed pods are still replaced.
  paused: false
  # Client authentication. Set exactly one of jwt and allowAnonymous. Required for new resources.
  auth:
    allowAnonymous: true
