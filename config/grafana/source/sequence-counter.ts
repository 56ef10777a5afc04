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
          {
            query: rate(counter.numbers, { by: ['namespace', 'name', 'counter'] }),
            legend: '{{namespace}}/{{name}} {{counter}}',
          },
        ]),
        lines('High-water mark', 'First unreserved number of each counter. It never decreases.', 'count', [
          {
            query: value(counter.highWater, 'max', { by: ['namespace', 'name', 'counter'] }),
            legend: '{{namespace}}/{{name}} {{counter}}',
          },
        ]),
        lines('Range used', 'Reserved share of the numbers of each counter that does not cycle.', 'percentunit', [
          {
            query: state(resourceMetrics.counterUsed, 'max', { by: ['namespace', 'name', 'counter'] }),
            legend: '{{namespace}}/{{name}} {{counter}}',
          },
        ]),
        lines('Reserved numbers', 'Numbers that are reserved but not yet issued, by pod and counter.', 'count', [
          {
            query: value(counter.reservedNumbers, 'sum', { by: ['namespace', 'pod', 'counter'] }),
            legend: '{{namespace}}/{{pod}} {{counter}}',
          },
        ]),
        lines(
          'Waiting requests',
          'Number of requests waiting for numbers. A persistent backlog means that the ledger store is too slow.',
          'count',
          [{ query: value(counter.waiting, 'sum', { by: ['namespace', 'pod'] }), legend: '{{namespace}}/{{pod}}' }],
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
          [
            {
              query: value(counter.leaseSeconds, 'max', { by: ['namespace', 'name'] }),
              legend: '{{namespace}}/{{name}}',
            },
          ],
        ),
        lines(
          'Epoch',
          'Number of times a replica has taken over the ledger. Each increase is a change of lease holder.',
          'count',
          [{ query: value(counter.epoch, 'max', { by: ['namespace', 'name'] }), legend: '{{namespace}}/{{name}}' }],
        ),
        stacked('Lease holder', 'One band per SequenceCounter, in the color of the pod that holds its lease.', [
          { query: value(counter.holds, 'max', { by: ['namespace', 'pod'] }), legend: '{{namespace}}/{{pod}}' },
        ]),
        lines('Ledger calls', 'Calls to the ledger store per second, by operation and outcome.', 'ops', [
          {
            query: observations(counter.storeSeconds, { by: ['operation', 'outcome'] }),
            legend: '{{operation}} {{outcome}}',
          },
        ]),
        lines(
          'etcd compaction overdue',
          'Whether an etcd store keeps its whole history, which eventually fills its quota.',
          'flag',
          [{ query: value(counter.compactionOverdue, 'max'), legend: 'overdue' }],
        ),
        lines('Ledger latency', '99th percentile of the latency of calls to the ledger store, by operation.', 's', [
          { query: quantile(0.99, counter.storeSeconds, { by: ['operation'] }), legend: '{{operation}}' },
        ]),
      ],
    },
    serviceRow(counterPods),
    processRow(counterPods),
  ],
};
