import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import { counterMetrics } from '../../../workloads/sequence-counter/metrics.ts';
import { counterFailovers } from './annotations.ts';
import { type DashboardDefinition, lines, number, stacked } from './dashboard.ts';
import { healthPanels, processRow, resourceVariables, serviceRow } from './parts.ts';
import { orZero, queriesOf, state } from './promql.ts';
import { counterPods } from './sources.ts';

const counter = counterMetrics;
const { observations, quantile, rate, value } = queriesOf(counterPods);

export const sequenceCounterDashboard: DashboardDefinition = {
  uid: 'sluice-sequence-counter',
  title: 'Sluice / SequenceCounter',
  description: 'Issued numbers, lease ownership and ledger latency of SequenceCounters.',
  ...resourceVariables('SequenceCounter'),
  annotations: [counterFailovers],
  rows: [
    {
      title: 'Overview',
      panels: [
        ...healthPanels('SequenceCounter'),
        number(
          'Lease holders',
          'Number of replicas that hold a lease. Expect one per SequenceCounter with Strict or Confirmed ordering.',
          'count',
          value(counter.holds, 'sum'),
        ),
        number(
          'Ledger regressions',
          'Number of replicas that have stopped issuing numbers because the ledger is missing, was replaced or was rolled back. Must be 0.',
          'problems',
          value(counter.regressed, 'sum'),
        ),
      ],
    },
    {
      title: 'Numbers',
      panels: [
        lines('Issued numbers', 'Numbers issued to clients per second, by counter.', 'ops', [
          rate(counter.numbers, { by: ['namespace', 'name', 'counter'] }),
        ]),
        lines('High-water mark', 'First unreserved number of each counter. It never decreases.', 'count', [
          value(counter.highWater, 'max', { by: ['namespace', 'name', 'counter'] }),
        ]),
        lines('Range used', 'Reserved share of the numbers of each counter that does not cycle.', 'percentunit', [
          state(resourceMetrics.counterUsed, 'max', { by: ['namespace', 'name', 'counter'] }),
        ]),
        lines('Reserved numbers', 'Numbers that are reserved but not yet issued, by pod and counter.', 'count', [
          value(counter.reservedNumbers, 'sum', { by: ['namespace', 'pod', 'counter'] }),
        ]),
        lines(
          'Waiting requests',
          'Number of requests waiting for numbers. A persistent backlog means that the ledger store is too slow.',
          'count',
          [value(counter.waiting, 'sum', { by: ['namespace', 'pod'] })],
        ),
        lines(
          'Forwarded requests',
          'Requests per second that were forwarded to the replica that holds the lease.',
          'ops',
          [{ query: orZero(rate(counter.forwarded)), legend: 'forwarded' }],
        ),
      ],
    },
    {
      title: 'Lease and ledger',
      panels: [
        lines(
          'Remaining lease time',
          'Time until the lease holder must stop issuing numbers unless it renews the lease.',
          's',
          [value(counter.leaseSeconds, 'max', { by: ['namespace', 'name'] })],
        ),
        lines(
          'Epoch',
          'Number of times a replica has taken over the ledger. Each increase is a change of lease holder.',
          'count',
          [value(counter.epoch, 'max', { by: ['namespace', 'name'] })],
        ),
        stacked('Lease holder', 'One band per SequenceCounter, in the color of the pod that holds its lease.', [
          value(counter.holds, 'max', { by: ['namespace', 'pod'] }),
        ]),
        lines('Ledger calls', 'Calls to the ledger store per second, by operation and outcome.', 'ops', [
          observations(counter.storeSeconds, { by: ['operation', 'outcome'] }),
        ]),
        lines(
          'etcd compaction overdue',
          'Whether an etcd store keeps its whole history, which eventually fills its quota.',
          'flag',
          [{ query: value(counter.compactionOverdue, 'max'), legend: 'overdue' }],
        ),
        lines('Ledger latency', '99th percentile of the latency of calls to the ledger store, by operation.', 's', [
          quantile(0.99, counter.storeSeconds, { by: ['operation'] }),
        ]),
      ],
    },
    serviceRow(counterPods),
    processRow(counterPods),
  ],
};
