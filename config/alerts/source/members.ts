import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import { orderBookMetrics } from '../../../workloads/order-book/metrics.ts';
import type { Alert, Runbook } from './alert.ts';
import { acrossOperators, acrossPods, copyLabel, RESOURCE, select, state } from './expressions.ts';
import { ofStartedBooks } from './outages.ts';
import { applyManifest, deletePod, logs, members, patchSpec, reclone, sluice, status, uncordon } from './steps.ts';

const { condition, failureTolerance, memberReady } = resourceMetrics;
const readyByPod = `max without (member) (${copyLabel(state(memberReady), 'member', 'pod')})`;
const volumeUsed = acrossPods('max', orderBookMetrics.volumeUsed.name, ['pod']);

const volumeSteps: Omit<Runbook, 'symptom'> = {
  diagnosis: [status],
  remedy: [
    {
      id: 'expand',
      text: '[Expand the volumes](../order-book/resources.md#storage) to `SIZE`, such as `10Gi`',
      command: patchSpec('{storage: {size: $SIZE}}'),
    },
    { id: 'outbox', text: 'If unpublished trades fill the volume, [repair publishing](#sluicepublishingfailing)' },
  ],
};

export const memberAlerts: readonly Alert[] = [
  {
    name: 'SluiceBookQuorumAtRisk',
    priority: 'P1',
    subject: 'OrderBook',
    part: 'pod',
    summary: 'One more member failure would stop an order book.',
    // One series per member restarts the `for` duration each time a rolling update moves on to the next member.
    expr: ofStartedBooks(`${readyByPod} == 0\nand on (${RESOURCE}) ${state(failureTolerance)} == 0`),
    for: '5m',
    runbook: {
      symptom:
        'A member is down, and every remaining voter is needed for the quorum. Do not restart the other members or drain their nodes.',
      diagnosis: [status, members],
      remedy: [applyManifest, uncordon, deletePod, reclone],
    },
  },
  {
    name: 'SluiceBookDiverged',
    priority: 'P1',
    subject: 'OrderBook',
    summary: 'The state of a member differed from that of the majority.',
    // The member repairs itself, so the condition is brief.
    expr: `${acrossOperators(`max_over_time(${select(condition, { kind: '="OrderBook"', type: '="Diverged"' })}[15m])`)} == 1`,
    runbook: {
      symptom:
        'In the last 15 minutes, a member disagreed with the majority and began to rebuild its state. The cause is faulty hardware or a bug.',
      diagnosis: [
        status,
        {
          id: 'report',
          text: 'Save the events, which name the member, and the logs for a bug report',
          command: sluice('report "$KIND/$NAME" --logs'),
        },
      ],
      remedy: [{ ...reclone, text: 'If the same member `POD` diverges again, cordon its node and replace its volume' }],
    },
  },
  {
    name: 'SluiceBookLeaderFlapping',
    priority: 'P2',
    subject: 'OrderBook',
    summary: 'The leader of an order book keeps changing.',
    // The subquery follows the epoch across pod replacements, which start new series.
    expr: `changes(${acrossPods('max', orderBookMetrics.epoch.name)}[15m:30s]) >= 4`,
    runbook: {
      symptom:
        'The leader changed or restarted at least 4 times in 15 minutes. Each change delays orders and closes binary connections.',
      diagnosis: [status, logs],
      remedy: [
        {
          id: 'resources',
          text: 'If members are throttled or run out of memory, raise their [resources](../order-book/resources.md)',
        },
        {
          id: 'switchover',
          text: 'If one node has a slow disk or network, make the member `POD` on another node the leader',
          command: sluice('book switchover "$NAME" --to "$POD"'),
        },
      ],
    },
  },
  {
    name: 'SluiceBookVolumeAlmostFull',
    priority: 'P1',
    subject: 'OrderBook',
    part: 'pod',
    summary: 'The volume of a member is 95% full.',
    expr: `${volumeUsed} >= 0.95`,
    for: '1m',
    runbook: {
      symptom: 'At most 5% of the volume is free. A member with a full volume cannot store orders.',
      ...volumeSteps,
    },
  },
  {
    name: 'SluiceBookVolumeFilling',
    priority: 'P2',
    subject: 'OrderBook',
    part: 'pod',
    summary: 'The volume of a member is 85% full.',
    expr: `${volumeUsed} >= 0.85`,
    for: '5m',
    runbook: { symptom: 'At most 15% of the volume is free.', ...volumeSteps },
  },
];
