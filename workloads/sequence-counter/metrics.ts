import { defineMetrics } from '@sluice/runtime/telemetry';

/** Metrics of one replica of a sequence counter. The `counter` label holds the counter's configured name. */
export const counterMetrics = defineMetrics({
  numbers: {
    type: 'counter',
    name: 'sluice_counter_numbers_total',
    help: 'Total count of numbers issued to the clients of this replica, by counter.',
    labels: ['counter'],
  },
  reservedNumbers: {
    type: 'gauge',
    name: 'sluice_counter_reserved_numbers',
    help: 'Count of numbers that this replica has reserved but not yet issued, by counter.',
    labels: ['counter'],
  },
  highWater: {
    type: 'gauge',
    name: 'sluice_counter_high_water_mark',
    help: 'The first unreserved number in the ledger as last seen by this replica, by counter. It is one step above status.counters[].highWater. Values above 2^53 are rounded.',
    labels: ['counter'],
  },
  holds: {
    type: 'gauge',
    name: 'sluice_counter_holder',
    help: 'Whether this replica holds the lease to issue ordered numbers (1) or not (0).',
    labels: [],
  },
  epoch: {
    type: 'gauge',
    name: 'sluice_counter_epoch',
    help: 'Number of times a replica has taken over the ledger, as last seen by this replica.',
    labels: [],
  },
  leaseSeconds: {
    type: 'gauge',
    name: 'sluice_counter_lease_remaining_seconds',
    help: 'Seconds until this replica must stop issuing numbers unless the ledger or the other replicas confirm its lease. 0 if it does not hold the lease.',
    labels: [],
  },
  waiting: {
    type: 'gauge',
    name: 'sluice_counter_waiting_requests',
    help: 'Number of requests waiting for numbers to become available.',
    labels: [],
  },
  storeSeconds: {
    type: 'histogram',
    name: 'sluice_counter_ledger_call_seconds',
    help: 'Latency in seconds of calls to the ledger store, by operation (read, write) and outcome (done, conflict, unknown).',
    labels: ['operation', 'outcome'],
    buckets: [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5],
  },
  regressed: {
    type: 'gauge',
    name: 'sluice_counter_ledger_regressed',
    help: 'Whether this replica has stopped issuing numbers because the ledger is missing, was replaced or was rolled back (1) or not (0).',
    labels: [],
  },
  compactionOverdue: {
    type: 'gauge',
    name: 'sluice_counter_etcd_compaction_overdue',
    help: 'Whether the etcd store retains more than 500,000 revisions (1) or not (0). Always 0 for other stores.',
    labels: [],
  },
  forwarded: {
    type: 'counter',
    name: 'sluice_counter_forwarded_requests_total',
    help: 'Total number of requests forwarded to the replica that holds the lease, by result: granted, or retried if that replica did not respond.',
    labels: ['result'],
  },
});
