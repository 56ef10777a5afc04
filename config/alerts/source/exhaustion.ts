import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import { orderBookMetrics } from '../../../workloads/order-book/metrics.ts';
import type { Alert, Runbook } from './alert.ts';
import { acrossPods, state } from './expressions.ts';
import { sluice, status } from './steps.ts';

const used = state(resourceMetrics.counterUsed);

const { transferIdsUsed, undatedTransfers } = orderBookMetrics;

const steps: Omit<Runbook, 'symptom'> = {
  diagnosis: [status],
  remedy: [
    {
      id: 'raise-max',
      text: 'If clients can store larger numbers, raise the limit to `MAX`. `INDEX` is the position of the counter in `spec.counters`, starting at 0',
      command:
        'kubectl patch "$KIND/$NAME" -n "$NAMESPACE" --type json -p "- {op: add, path: /spec/counters/$INDEX/max, value: $MAX}"',
    },
    { id: 'new-counter', text: 'Otherwise, add a counter with another `format.prefix` and move the clients to it' },
  ],
};

export const exhaustionAlerts: readonly Alert[] = [
  {
    name: 'SluiceCounterExhausted',
    priority: 'P1',
    subject: 'SequenceCounter',
    part: 'counter',
    summary: 'A counter has reserved its last number.',
    expr: `${used} >= 1`,
    for: '1m',
    runbook: {
      symptom: 'Every number is reserved. Requests are rejected once the replicas have issued their blocks.',
      ...steps,
    },
  },
  {
    name: 'SluiceCounterNearlyExhausted',
    priority: 'P2',
    subject: 'SequenceCounter',
    part: 'counter',
    summary: 'A counter has reserved 90% of its numbers.',
    expr: `${used} >= 0.9`,
    for: '1m',
    runbook: { symptom: 'At most 10% of the numbers remain.', ...steps },
  },
  {
    name: 'SluiceBookTransferIdsFilling',
    priority: 'P2',
    subject: 'OrderBook',
    summary: 'An order book will soon refuse transfers without createdTime.',
    expr: acrossPods('max', `${transferIdsUsed.name} >= 0.8 and increase(${undatedTransfers.name}[1h]) > 0`),
    for: '1m',
    runbook: {
      symptom:
        'The order book has used 80% of its capacity for transfer IDs, and has received transfers without `createdTime` in the last hour. At 100%, it refuses those with `SLUICE_TRANSFER_TOO_OLD`.',
      diagnosis: [
        {
          id: 'capacity',
          text: 'Read `transferIds`. The log lines `administrative command` of the leader name the sender of each transfer',
          command: sluice('book balances "$NAME" -o yaml'),
        },
      ],
      remedy: [
        {
          id: 'created-time',
          text: 'Make every wallet [send `createdTime`](../order-book/transfers.md#transfer-ids)',
        },
      ],
    },
  },
];
