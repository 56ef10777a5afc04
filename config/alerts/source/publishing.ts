import { orderBookMetrics } from '../../../workloads/order-book/metrics.ts';
import { publisherMetrics } from '../../../workloads/order-book/publishing/metrics.ts';
import type { Alert } from './alert.ts';
import { acrossPods, condition } from './expressions.ts';
import { ofStartedBooks } from './outages.ts';
import { applyManifest, logs, sluice, status } from './steps.ts';

export const publishingAlerts: readonly Alert[] = [
  {
    name: 'SluicePublishingFailing',
    priority: 'P2',
    subject: 'OrderBook',
    summary: 'An order book cannot publish its trades.',
    expr: ofStartedBooks(`${condition('Published', 'OrderBook')} == 0`),
    for: '2m',
    runbook: {
      symptom: 'Consumers receive no trades. Trades wait in the outbox, and new orders are rejected once it is full.',
      diagnosis: [status, logs],
      remedy: [
        {
          id: 'broker',
          text: 'Repair the broker or its Secret, [depending on the reason](../order-book/publishing.md#troubleshooting). Publishing resumes automatically',
        },
        applyManifest,
        {
          id: 'accept-gap',
          text: 'For the reason `StreamGap`, continue on a new `SUBJECT` **without the missing trades**',
          command: sluice('book accept-gap "$NAME" --subject "$SUBJECT"'),
        },
      ],
    },
  },
  {
    name: 'SluicePublishingLag',
    priority: 'P2',
    subject: 'OrderBook',
    summary: 'The broker is falling behind an order book.',
    // Only the leader publishes.
    expr: `${acrossPods('max', `(${publisherMetrics.lag.name} > 10000 or ${publisherMetrics.eventsLag.name}) and ${orderBookMetrics.leads.name} == 1`)} > 10000`,
    for: '10m',
    runbook: {
      symptom:
        'More than 10,000 trades, or the account events of as many commands, are waiting for the broker. New orders are rejected once the outbox is full.',
      diagnosis: [status, logs],
      remedy: [
        { id: 'broker', text: 'Check the disk, CPU and network latency of the broker' },
        {
          id: 'outbox',
          text: 'To gain time, raise [`spec.publish.outboxSize`](../order-book/publishing.md#configuration) and the volume size',
        },
      ],
    },
  },
];
