# Upgrades the production order books and counters that have spec.upgrade: Fleet, during working hours.
# Generated from operator/api by `make generate`; do not edit.

apiVersion: sluice.dev/v1alpha1
kind: FleetUpgrade
metadata:
  name: production-to-1-1-0
spec:
  # Version to upgrade to. An application must have it in its spec. For order books and counters, the operator’s image catalog must list it for each kind in kinds.
  version: "1.1.0"
  # Kinds of resources to upgrade. AppDeployment cannot be combined with the others.
  kinds:
    - OrderBook
    - SequenceCounter
  # Label selector for resources. An empty selector ({}) matches all resources.
  selector:
    matchLabels:
      environment: production
  # Resources that are neither upgraded nor checked for health, although they are selected.
  exclude:
    - namespace: acme
      name: spot
  # Cumulative share of the resources that is upgraded at the end of each wave.
  waves:
    - 1
    - 10
    - 50
    - 100
  # How long the upgraded resources must stay healthy after each wave, 0 to 604800 seconds.
  soakSeconds: 600
  # Whether a wave passes without a check of its 5xx responses in Prometheus. Use it for resources that are idle or export no metrics.
  allowUncheckedErrors: false
  # Maximum number of resources that are upgraded at the same time, 1 to 100.
  maxConcurrent: 5
  # How long a resource may be unhealthy, during or after its upgrade, before the FleetUpgrade halts, 30 to 86400 seconds.
  progressDeadlineSeconds: 600
  # Restricts the start of upgrades to these windows, in addition to the windows of each resource.
  maintenance:
    windows:
      - days:
          - Mon
          - Tue
          - Wed
          - Thu
        startTime: "09:00"
        durationSeconds: 25200
        timeZone: Europe/Amsterdam
  # Whether to upgrade resources that are already unhealthy. Use it to replace a version that made them fail.
  includeUnready: false
  # Stops starting upgrades. Upgrades in progress continue.
  paused: false
