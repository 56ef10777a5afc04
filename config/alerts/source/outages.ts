import type { KindName } from '@sluice/api';
import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import { orderBookMetrics } from '../../../workloads/order-book/metrics.ts';
import { counterMetrics } from '../../../workloads/sequence-counter/metrics.ts';
import type { Alert, RecordingRule, Step } from './alert.ts';
import { acrossPods, condition, RESOURCE, state } from './expressions.ts';
import { applyManifest, deletePod, logs, members, sluice, status, uncordon, undoRollout } from './steps.ts';

// A P0 alert must fire within 115 s of the fault, which leaves 5 s for Alertmanager. The next scrape takes up to 30 s and
// the next evaluation 5 s. An alert on the status also waits up to 55 s for Kubernetes to notice a lost node, which
// allows a `for` of 20 s. An alert on a pod's own metrics waits longest if the pod is deleted: the pod takes seconds to
// exit, and Prometheus keeps its series for 63 s after the last scrape. That allows 40 to 45 s.

/** 1 if the resource can serve requests. 0 or absent otherwise. */
const SERVING = 'sluice:resource_serving:bool';
/**
 * The time at which the resource last served, or 0 if it has not served since it was created, woken or scaled up from
 * zero. This distinguishes an outage from a slow start, however long either takes.
 */
export const LAST_SERVING = 'sluice:resource_last_serving:timestamp_seconds';

const { active, created, counterInfo, readyReplicas, replicas } = resourceMetrics;
const { epoch, holds, regressed } = counterMetrics;

export const outageRecords: readonly RecordingRule[] = [
  {
    record: SERVING,
    labels: { kind: 'AppDeployment' },
    expr: `${state(readyReplicas, { kind: '="AppDeployment"' })} > bool 0`,
  },
  {
    record: SERVING,
    labels: { kind: 'OrderBook' },
    expr: acrossPods('max', `${orderBookMetrics.leads.name} * ${orderBookMetrics.journalUp.name}`),
  },
  {
    record: SERVING,
    labels: { kind: 'SequenceCounter' },
    expr: [
      // During a rolling update, the lease can move faster than the replicas are scraped. A new epoch proves a holder.
      `sgn(${acrossPods('max', epoch.name)} > ${acrossPods('max', `${epoch.name} offset 10s`)})`,
      `(${acrossPods('max', holds.name)} and ${state(counterInfo, { ordering: '=~"Strict|Confirmed"' })})`,
      acrossPods('max', `1 - ${regressed.name}`),
    ].join('\nor '),
  },
  {
    record: LAST_SERVING,
    expr: [
      `${state(active)} == 0`,
      // The range bridges restarts of Prometheus and the operator. The comparison ignores a deleted resource of the same
      // name, whose samples remain until the next scrape.
      `((${SERVING} == 1) * time() or last_over_time(${LAST_SERVING}[1h])) > ${state(created)} + 60`,
      `${state(active)} * 0`,
    ].join('\nor '),
  },
];

/** Restricts `series` to the order books that have started, and are neither hibernated nor being deleted. */
export function ofStartedBooks(series: string): string {
  return `${series}\nand on (${RESOURCE}) ${LAST_SERVING}{kind="OrderBook"} > 0`;
}

function stoppedServing(kind: KindName): string {
  return `${LAST_SERVING}{kind="${kind}"} > 0 unless ${SERVING} == 1`;
}

const singleMember = `${state(replicas, { kind: '="OrderBook"' })} == 1`;
/** Needs only the members' metrics, so it also detects a failure that took the operator with it, for an hour. */
const membersWithoutLeader = `${SERVING}{kind="OrderBook"} == 0 and last_over_time(${LAST_SERVING}[1h]) > 0`;
const ledgerRegressed = `${condition('LedgerRegressed', 'SequenceCounter')} == 1`;

const checkScrapes: Step = {
  id: 'scrapes',
  text: 'If the resource is healthy, check that Prometheus can [scrape its pods](monitoring.md#metrics)',
};

const bookRemedy: readonly Step[] = [
  applyManifest,
  uncordon,
  deletePod,
  {
    id: 'restore',
    text: 'For the reasons `DataLost` and `QuorumLost`, [choose a recovery](../order-book/data-loss.md#choosing-a-recovery). To restore the backups as the order book `NEW_NAME`',
    command: sluice('backup restore "$NAME" "$NEW_NAME"'),
  },
  {
    id: 'accept-data-loss',
    text: 'To continue instead **without the lost orders**, set `INCIDENT` to the value in the status message',
    command: 'kubectl annotate "$KIND/$NAME" -n "$NAMESPACE" --overwrite sluice.dev/accept-data-loss="$INCIDENT"',
  },
];

export const outageAlerts: readonly Alert[] = [
  {
    name: 'SluiceAppDown',
    priority: 'P0',
    subject: 'AppDeployment',
    summary: 'An application has no ready pod.',
    expr: stoppedServing('AppDeployment'),
    for: '20s',
    runbook: {
      symptom: 'No pod is ready, so new connections fail.',
      diagnosis: [status, logs],
      remedy: [
        undoRollout,
        {
          id: 'restart',
          text: 'If a dependency, ConfigMap or Secret is at fault, fix it and replace the pods',
          command: sluice('rollout restart "$NAME"'),
        },
        applyManifest,
        uncordon,
      ],
    },
  },
  {
    name: 'SluiceBookDown',
    priority: 'P0',
    subject: 'OrderBook',
    summary: 'A single-member order book accepts no orders.',
    expr: `${stoppedServing('OrderBook')}\nand on (${RESOURCE}) ${singleMember}`,
    // The only member is down for its whole restart, which must not page.
    for: '45s',
    runbook: {
      symptom: 'The only member is down or cannot write its journal, so orders fail.',
      diagnosis: [status, logs, checkScrapes],
      remedy: bookRemedy,
    },
  },
  {
    name: 'SluiceBookQuorumLost',
    priority: 'P0',
    subject: 'OrderBook',
    summary: 'A replicated order book has no leader.',
    expr: `((${stoppedServing('OrderBook')})\nor (${membersWithoutLeader}))\nunless on (${RESOURCE}) ${singleMember}`,
    for: '40s',
    runbook: {
      symptom: 'No member leads. Orders fail until a majority of the voting members run and can reach each other.',
      diagnosis: [status, members, checkScrapes],
      remedy: bookRemedy,
    },
  },
  {
    name: 'SluiceCounterDown',
    priority: 'P0',
    subject: 'SequenceCounter',
    summary: 'A counter issues no numbers.',
    expr: `${stoppedServing('SequenceCounter')}\nunless on (${RESOURCE}) ${ledgerRegressed}`,
    for: '40s',
    runbook: {
      symptom: 'All replicas are down, or none can hold the ledger, so requests for numbers fail.',
      diagnosis: [status, logs, checkScrapes],
      remedy: [
        {
          id: 'store',
          text: 'If the [ledger store](../sequence-counter/stores.md) is unavailable, repair it. The replicas reconnect automatically',
        },
        applyManifest,
        uncordon,
        deletePod,
      ],
    },
  },
  {
    name: 'SluiceCounterRegressed',
    priority: 'P0',
    subject: 'SequenceCounter',
    summary: 'A counter stopped to avoid issuing duplicates.',
    expr: ledgerRegressed,
    for: '20s',
    runbook: {
      symptom: 'The ledger is missing, was replaced or was rolled back. No numbers are issued until you advance it.',
      diagnosis: [
        status,
        {
          id: 'peek',
          text: 'Compare the highest known numbers with those that your clients stored',
          command: sluice('counter peek "$NAME"'),
        },
      ],
      remedy: [
        {
          id: 'advance',
          text: '[Advance the ledger](../sequence-counter/failure-modes.md#advancing-the-ledger) to a `NUMBER` safely above every number in use, and give a `REASON`. For `Gapless` ordering, give [exactly the last number](../sequence-counter/failure-modes.md#recovering-a-gapless-counter). Pass one pair for each `COUNTER` in `spec.counters`',
          command: sluice('counter advance "$NAME" "$COUNTER=$NUMBER" --reason "$REASON"'),
        },
      ],
    },
  },
];
