import type { KindName } from '@sluice/api';
import { certificateMetrics, serviceMetrics } from '../../../../libraries/kit/metrics.ts';
import { fleetMetrics } from '../../../../operator/fleet-metrics.ts';
import { nodeMetrics } from '../../../../operator/node-metrics.ts';
import { resourceMetrics } from '../../../../operator/resource-metrics.ts';
import { controllerMetrics } from '../../../../operator/runtime/controller/metrics.ts';
import { backupMetrics } from '../../../../workloads/order-book/backup/metrics.ts';
import { orderBookMetrics } from '../../../../workloads/order-book/metrics.ts';
import { publisherMetrics } from '../../../../workloads/order-book/publishing/metrics.ts';
import { historyMetrics } from '../../../../workloads/trade-history/metrics.ts';
import { probeMetrics } from '../../../grafana/source/probe-metrics.ts';
import { containerMetrics } from '../usage.ts';
import {
  app,
  book,
  counter,
  END,
  exported,
  FAULT,
  failures,
  fault,
  NAME,
  REPAIR,
  requests,
  type Series,
  type Signal,
  status,
} from './series.ts';

interface Scenario {
  readonly series: readonly Series[];
  /** Every alert that fires at any time. */
  readonly fires: readonly string[];
  /** The labels of those alerts, other than the namespace, the name, and a kind that the alert implies. */
  readonly labels: Readonly<Record<string, string>>;
}

export interface Cluster {
  /** One signal per operator pod: 1 for the leader, 0 for a standby, and undefined while it is down. */
  readonly operators: readonly Signal[];
  /** The scenarios by the namespace in which each runs. */
  readonly scenarios: Readonly<Record<string, Scenario>>;
}

type Input = readonly (Series | readonly Series[])[];

const fires = (names: readonly string[], input: Input, labels: Scenario['labels'] = {}): Scenario => ({
  series: input.flat(),
  fires: names,
  labels,
});
const silent = (...input: Input): Scenario => fires([], input);

const DAY = 86_400;
const DOWN = undefined;
const { backupDue, counterUsed, nodeSuspect, rolloutConnections } = resourceMetrics;
const healthy = { AppDeployment: app(), OrderBook: book(), SequenceCounter: counter() };
const firstPod = { pod: `${NAME}-0` };
const defaultCounter = { counter: 'default' };
const lostMajority = book({ leads: [fault(1, 0), fault(0, DOWN), fault(0, DOWN)] });

/** The resource is absent or stopped until REPAIR, and then takes five minutes to start. */
const stopped = (normal: Signal, value: Signal): Signal => fault(normal, value, FAULT, REPAIR + 300);
const starting = (normal: Signal, value: Signal): Signal => fault(normal, value, 0, 600);
/** Each member in turn is down for four minutes. */
const replaced = (normal: Signal, turn: number): Signal =>
  fault(normal, DOWN, FAULT + turn * 240, FAULT + (turn + 1) * 240);

const burning = (kind: KindName): Scenario =>
  fires(['SluiceErrorBudgetFastBurn', 'SluiceErrorBudgetSlowBurn'], [healthy[kind], requests(kind, 100, failures(5))], {
    kind,
  });

const probe = (value: Signal, metric = probeMetrics.success): Series => ({
  metric,
  value,
  labels: { job: 'sluice-uptime', name: NAME },
  isProbe: true,
});

const outages: Cluster['scenarios'] = {
  // Kubernetes marks the pods of a lost node as not ready after up to 55 s.
  'app-on-lost-node': fires(['SluiceAppDown'], [app({ ready: fault(2, 0, FAULT + 55) }), book()]),
  'book-down': fires(['SluiceBookDown'], [book({ leads: [fault(1, DOWN)] }), app()]),
  // The series of a deleted pod end two scrape intervals after its last scrape.
  'member-deleted': fires(['SluiceBookDown'], book({ leads: [fault(1, DOWN, FAULT + 59)] })),
  'leader-deleted': fires(['SluiceBookQuorumLost'], book({ leads: [fault(1, DOWN, FAULT + 59), fault(0, DOWN), 0] })),
  'holder-deleted': fires(['SluiceCounterDown'], counter({ holds: [fault(1, DOWN, FAULT + 59)] })),
  'journal-failed': fires(['SluiceBookDown'], book({ journalUp: fault(1, 0) })),
  'majority-down': fires(['SluiceBookQuorumLost'], lostMajority),
  'all-members-down': fires(['SluiceBookQuorumLost'], book({ leads: [1, 0, 0].map((one) => fault(one, DOWN)) })),
  'counter-without-holder': fires(['SluiceCounterDown'], counter({ holds: [fault(1, 0), 0] })),
  'unique-counter-down': fires(['SluiceCounterDown'], counter({ ordering: 'Unique', holds: [fault(0, DOWN)] })),
  'gapless-store-refused': fires(
    ['SluiceCounterDown'],
    counter({ ordering: 'Gapless', holds: [0], regressed: fault(0, 1) }),
  ),
  'ledger-regressed': fires(
    ['SluiceCounterRegressed'],
    counter({ holds: [fault(1, 0)], conditions: { LedgerRegressed: fault(0, 1) } }),
  ),
};

/** A container that requests one CPU, and has a memory limit of 100 bytes. */
function using(kind: KindName, cpuSeconds: Signal, memoryBytes: Signal): Series[] {
  const series = (metric: Series['metric'], value: Signal, labels = {}): Series => ({
    ...exported(kind, metric, value),
    labels: { container: 'main', ...labels },
  });
  return [
    series(containerMetrics.cpuSeconds, cpuSeconds),
    series(containerMetrics.memoryBytes, memoryBytes),
    series(containerMetrics.requests, 1, { resource: 'cpu' }),
    series(containerMetrics.limits, 100, { resource: 'memory' }),
  ];
}

const degradations: Cluster['scenarios'] = {
  'busy-book': fires(['SluiceCPUUsageHigh'], [book(), app(), using('OrderBook', failures(0.95), 80)], {
    kind: 'OrderBook',
  }),
  'full-app': fires(['SluiceMemoryUsageHigh'], [book(), app(), using('AppDeployment', failures(0.8), 95)], {
    kind: 'AppDeployment',
  }),
  'usage-peak': silent(app(), using('AppDeployment', failures(2, FAULT + 300), fault(50, 95, FAULT, FAULT + 300))),
  'busy-foreign-pod': silent(using('OrderBook', failures(2), 95)),
  'app-errors': burning('AppDeployment'),
  'book-errors': burning('OrderBook'),
  'counter-errors': burning('SequenceCounter'),
  'few-errors': fires(['SluiceErrorBudgetSlowBurn'], [app(), requests('AppDeployment', 100, failures(1))], {
    kind: 'AppDeployment',
  }),
  'broken-route': fires(['SluiceUptimeFastBurn', 'SluiceUptimeSlowBurn'], [app(), probe(fault(1, 0))]),
  'one-failure-of-a-new-probe': silent(app(), probe(fault(1, 0, FAULT, FAULT + 30))),
  'probe-of-a-stopped-app': silent(app({ active: 0, ready: 0 }), probe(0)),
  'prober-down': fires(['SluiceUptimeProbeDown'], [app(), probe(fault(1, 0), probeMetrics.up)]),
  'never-started': fires(['SluiceResourceNotReady'], app({ ready: 0, conditions: { Ready: 0 } }), {
    kind: 'AppDeployment',
  }),
  'spec-rejected': fires(['SluiceSpecRejected'], app({ conditions: { Accepted: 0, Ready: 0, Stalled: 1 } }), {
    kind: 'AppDeployment',
  }),
  'rollout-stalled': fires(['SluiceRolloutStalled'], app({ conditions: { Stalled: fault(undefined, 1) } })),
  'connections-severed': fires(
    ['SluiceConnectionsSevered'],
    [status(rolloutConnections, fault(0, 3), { outcome: 'severedByDeadline' })],
  ),
  'member-down': fires(['SluiceBookQuorumAtRisk'], book({ leads: [fault(0, DOWN), 1, 0] }), firstPod),
  'briefly-diverged': fires(['SluiceBookDiverged'], book({ conditions: { Diverged: fault(0, 1, FAULT, FAULT + 30) } })),
  'leader-flapping': fires(['SluiceBookLeaderFlapping'], book({ epoch: (seconds) => Math.ceil(seconds / 180) })),
  'volume-filling': fires(
    ['SluiceBookVolumeFilling'],
    [exported('OrderBook', orderBookMetrics.volumeUsed, 0.9)],
    firstPod,
  ),
  'volume-full': fires(
    ['SluiceBookVolumeFilling', 'SluiceBookVolumeAlmostFull'],
    [exported('OrderBook', orderBookMetrics.volumeUsed, fault(0.5, 0.96))],
    firstPod,
  ),
  'backup-failing': fires(['SluiceBackupFailing'], book({ conditions: { BackedUp: fault(1, 0) } })),
  'backup-lagging': fires(
    ['SluiceBackupStale'],
    [book(), exported('Backup', backupMetrics.lagSeconds, fault(0, failures(1)))],
  ),
  'snapshot-overdue': fires(['SluiceBackupStale'], [book(), status(backupDue, fault(DAY, -3000))]),
  'backup-differs': fires(['SluiceBackupUnverified'], book({ conditions: { BackupVerified: fault(1, 0) } })),
  'backup-never-verified': fires(['SluiceBackupUnverified'], book({ conditions: { BackupVerified: -1 } })),
  'backups-lost': fires(['SluiceBackupsLost'], book({ conditions: { BackupsIntact: fault(1, 0) } })),
  'backup-gap': fires(['SluiceBackupGaps'], [exported('Backup', backupMetrics.gaps, fault(0, 1))]),
  'broker-down': fires(['SluicePublishingFailing'], book({ conditions: { Published: fault(1, 0) } })),
  'broker-slow': fires(['SluicePublishingLag'], [book(), exported('OrderBook', publisherMetrics.lag, failures(100))]),
  'events-slow': fires(
    ['SluicePublishingLag'],
    [
      book(),
      exported('OrderBook', publisherMetrics.lag, 0),
      exported('OrderBook', publisherMetrics.eventsLag, failures(100)),
    ],
  ),
  'history-behind': fires(['SluiceHistoryLag'], [exported('AppDeployment', historyMetrics.lag, failures(1))]),
  'history-stopped': fires(
    ['SluiceHistoryStopped'],
    [
      {
        ...exported('AppDeployment', historyMetrics.stopped, fault(undefined, 1)),
        labels: { code: 'SLUICE_HISTORY_GAP' },
      },
    ],
  ),
  'transfer-ids-low': fires(
    ['SluiceBookTransferIdsFilling'],
    [
      book(),
      exported('OrderBook', orderBookMetrics.transferIdsUsed, 0.8),
      exported('OrderBook', orderBookMetrics.undatedTransfers, failures(1)),
    ],
  ),
  'counter-low': fires(['SluiceCounterNearlyExhausted'], [status(counterUsed, 0.9, defaultCounter)], defaultCounter),
  'counter-exhausted': fires(
    ['SluiceCounterNearlyExhausted', 'SluiceCounterExhausted'],
    [status(counterUsed, fault(0.5, 1), defaultCounter)],
    defaultCounter,
  ),
  'certificate-expiring': fires(
    ['SluiceCertificateExpiring'],
    [book(), exported('OrderBook', certificateMetrics.expires, 6 * DAY)],
    { kind: 'OrderBook' },
  ),
  'certificate-expired': fires(
    ['SluiceCertificateExpiring', 'SluiceCertificateExpiryImminent'],
    [counter(), exported('SequenceCounter', certificateMetrics.expires, fault(90 * DAY, 0))],
    { kind: 'SequenceCounter' },
  ),
  'node-suspect': fires(['SluiceNodeSuspect'], [status(nodeSuspect, fault(0, 1), { node: 'slow' })], { node: 'slow' }),
  'release-halted': fires(
    ['SluiceFleetUpgradeHalted'],
    [
      { metric: fleetMetrics.info, labels: { name: 'bad', version: '2', reason: 'Halted' }, value: fault(0, 1) },
      { metric: fleetMetrics.info, labels: { name: 'good', version: '1', reason: 'Soaking' }, value: 1 },
    ],
    { name: 'bad' },
  ),
  'node-lost': fires(
    ['SluiceNodeUnreachable'],
    [{ metric: nodeMetrics.reachable, labels: { node: 'lost' }, value: fault(1, 0) }],
    { node: 'lost' },
  ),
};

const normalOperation: Cluster['scenarios'] = {
  'below-thresholds': silent(
    book({ leads: [1, 0, 0], conditions: { BackedUp: 1, BackupVerified: 1, Published: 1, Diverged: 0 } }),
    requests('OrderBook', 100, failures(0.5)),
    exported('OrderBook', orderBookMetrics.volumeUsed, 0.84),
    exported('OrderBook', orderBookMetrics.transferIdsUsed, 1),
    exported('OrderBook', orderBookMetrics.undatedTransfers, 7),
    exported('OrderBook', certificateMetrics.expires, 8 * DAY),
    exported('OrderBook', publisherMetrics.lag, 9000),
    exported('Backup', backupMetrics.lagSeconds, 5),
    exported('AppDeployment', historyMetrics.lag, 35),
    status(nodeSuspect, 0, { node: 'healthy' }),
    status(backupDue, 0),
    status(counterUsed, 0.89, defaultCounter),
    { metric: nodeMetrics.reachable, labels: { node: 'healthy' }, value: 1 },
  ),
  'hibernated-and-woken': silent(
    book({
      active: fault(1, 0),
      leads: [1, 0, 0].map((one) => stopped(one, DOWN)),
      conditions: { Ready: stopped(1, 0), BackedUp: stopped(1, 0), BackupVerified: -1, Published: stopped(1, 0) },
    }),
    status(backupDue, stopped(DAY, -DAY)),
  ),
  'scaled-to-zero-and-back': silent(
    app({ active: fault(1, 0), ready: stopped(2, 0) }),
    counter({ active: fault(1, 0), holds: [stopped(1, DOWN)] }),
  ),
  'new-app-and-counter': silent(
    app({ ready: starting(2, 0), conditions: { Ready: starting(1, 0) } }),
    counter({ holds: [starting(1, 0)] }),
  ),
  'new-book': silent(
    book({
      leads: [starting(1, 0), 0, starting(0, DOWN)],
      conditions: { Ready: starting(1, 0), BackedUp: starting(1, 0) },
    }),
  ),
  deleted: silent(
    book({
      active: fault(1, undefined),
      created: fault(0, undefined),
      leads: [1, 0, 0].map((one) => fault(one, DOWN)),
    }),
  ),
  'deleted-and-recreated': silent(app({ created: fault(0, FAULT, FAULT, END), ready: stopped(2, 0) })),
  'paused-canary': silent(app({ conditions: { Progressing: -1, Reconciling: 1 } })),
  'app-upgrade': silent(app({ ready: fault(2, 1) }), status(rolloutConnections, fault(0, 50), { outcome: 'drained' })),
  'book-upgrade': silent(
    book({
      // Prometheus sees the new leader one scrape after it lost the old one.
      leads: [replaced(fault(0, 1, 0, FAULT + 480), 2), replaced(fault(1, 0, 0, FAULT + 510), 1), replaced(0, 0)],
      epoch: fault(9, 1, 0, FAULT + 480),
      conditions: { Ready: fault(1, 0, FAULT, FAULT + 720), BackedUp: fault(1, 0, FAULT, FAULT + 60) },
    }),
  ),
  'single-member-restart': silent(book({ leads: [fault(1, DOWN, FAULT, FAULT + 45)] })),
  // No scrape happens to see the holder while the lease moves from replica to replica.
  'counter-upgrade': silent(counter({ holds: [fault(1, 0, FAULT, FAULT + 180), 0], epoch: failures(1, FAULT + 180) })),
  'one-of-five-down': silent(book({ leads: [1, 0, 0, 0, fault(0, DOWN)] })),
  'unique-replica-down': silent(counter({ ordering: 'Unique', holds: [0, fault(0, DOWN)] })),
  'client-errors': silent(app(), requests('AppDeployment', 1, failures(50), '429')),
  'idle-with-one-error': silent(app(), requests('AppDeployment', 0, failures(1, FAULT + 1))),
  'follower-outbox': silent(book({ leads: [0, 1, 0] }), exported('OrderBook', publisherMetrics.lag, 50_000)),
  'old-incidents': silent(
    status(rolloutConnections, 3, { outcome: 'severedByNode' }),
    exported('Backup', backupMetrics.gaps, fault(1, 0, 600, 660)),
  ),
  'app-with-name-label': silent(
    app(),
    ['cart', 'search'].map((name) => ({
      ...exported('AppDeployment', { ...serviceMetrics.requests, labels: ['name'] }, failures(1)),
      labels: { name },
    })),
  ),
  'foreign-pods': silent(
    [
      ...requests('AppDeployment', 1, failures(5)),
      exported('OrderBook', certificateMetrics.expires, 0),
      ...failingReconciles(),
    ].map((series) => ({ ...series, target: { app: 'other', pod: 'other-7c9f5d8b6a-x2vq0' } })),
  ),
};

function failingReconciles(): Series[] {
  return [controllerMetrics.errors, controllerMetrics.reconciles].map((metric) => ({
    metric,
    labels: {},
    value: failures(1),
  }));
}

export const clusters: Readonly<Record<string, Cluster>> = {
  'workload faults, while the operator is upgraded': {
    operators: [fault(fault(0, 1, 0, 600), DOWN, 600, 720), fault(fault(1, 0, 0, 630), DOWN, 400, 500)],
    scenarios: { ...outages, ...degradations, ...normalOperation },
  },
  'the operator is down': {
    operators: [fault(1, DOWN), fault(0, DOWN)],
    scenarios: {
      operator: fires(['SluiceOperatorDown'], []),
      'majority-down': fires(['SluiceBookQuorumLost'], lostMajority),
      unaffected: silent(app(), book()),
    },
  },
  'no operator pod leads': { operators: [fault(1, 0), 0], scenarios: { operator: fires(['SluiceOperatorDown'], []) } },
  'reconciles fail, and an outage outlasts an operator restart': {
    operators: [fault(1, DOWN, 300, 390)],
    scenarios: {
      operator: fires(['SluiceReconcileErrors'], failingReconciles()),
      'app-down': fires(['SluiceAppDown'], app({ ready: fault(2, 0) })),
    },
  },
};
