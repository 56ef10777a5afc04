import { AppDeployment, Backup, OrderBook, SequenceCounter } from '@sluice/api';
import { backupKeys, backupName, backupReport, ledgerName, reportKeys, standbyKeys } from '@sluice/contract';
import { type Conditioned, type KubeObject, Lease, type Resource, rfc3339, Service } from '@sluice/runtime';
import { ApiServerModel, createModelCluster, type Stage, seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { appDeploymentController } from '../app-deployment/controller.ts';
import { running } from '../app-deployment/testing/settled.ts';
import { blueGreen, rollOut } from '../app-deployment/testing/strategies.ts';
import { backupController } from '../backup/controller.ts';
import { recoveryId } from '../order-book/backup/restore-source.ts';
import { orderBookController } from '../order-book/controller.ts';
import { StorageClass } from '../order-book/observe.ts';
import { leaseName } from '../order-book/spec/names.ts';
import { backup, bookWith, effectiveWith, leaseWith, observedWith, planned } from '../order-book/testing/plans.ts';
import { sequenceCounterController } from '../sequence-counter/controller.ts';
import { brokenImage } from './cluster/kubelets.ts';
import { ClusterSimulator } from './cluster/simulator.ts';
import { catalog } from './scenarios/catalog.ts';
import { definitions } from './scenarios/definitions.ts';
import { orderBooks } from './scenarios/order-book.ts';
import { sequenceCounters } from './scenarios/sequence-counter.ts';
import { prepareCluster, subjectKey } from './scenarios/subject.ts';
import { startInMemory } from './start-in-memory.ts';

/** Copies of resources, by `<kind>: <situation>`. */
export type HealthStates = Map<string, Conditioned>;

const { namespace } = subjectKey;
const auth = { allowAnonymous: true };
const book = { symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }], auth };

/** Runs all controllers on a simulated cluster, and records each kind in the situations that GitOps tools encounter. */
export async function recordHealthStates(): Promise<HealthStates> {
  const states: HealthStates = new Map();
  for (const record of [recordApp, recordCounter, recordBook, recordBackup]) {
    const cluster = await startCluster(states);
    try {
      await record(cluster);
    } finally {
      await cluster.stop();
    }
  }
  states.set('OrderBook: standby', followingStandby());
  // Only this simulator implements the readiness gate that hides the new pods of a blue-green rollout.
  const preview = running({ strategy: blueGreen(false) });
  rollOut(preview, 'v2');
  return states.set('AppDeployment: blue-green awaits promotion', preview.app);
}

type Cluster = Awaited<ReturnType<typeof startCluster>>;

async function recordApp({ subject, wait }: Cluster): Promise<void> {
  const ports = [{ name: 'http', containerPort: 8080 }];
  const app = await subject(AppDeployment, 'shop', { version: 'v1', image: 'shop:v1', replicas: 2, ports });
  const release = (version: string, more: object = {}) => app.edit({ version, image: `shop:${version}`, ...more });
  const canary = (step: object) => ({ strategy: { type: 'Canary', canary: { steps: [{ weight: 50, ...step }] } } });
  await app.record('just created', 0);
  await app.record('ready');
  await app.edit({ paused: true });
  await app.record('spec not observed', 0);
  await app.record('paused with nothing to roll out');
  await release('v2', { paused: false, ...canary({ pauseSeconds: 3600 }) });
  await app.record('timed canary step');
  await app.edit({ paused: true });
  await app.record('paused canary');
  await app.edit({ paused: false, ...canary({ pauseSeconds: 0, autoPromote: false }) });
  await app.record('canary awaits promotion');
  await release(brokenImage, { strategy: { type: 'Rolling', canary: null }, progressDeadlineSeconds: 120 });
  await app.record('bad image');
  await wait(200);
  await app.record('bad image after the deadline');
  await release('v4');
  await app.record('fix not observed', 0);
  await app.record('fixed', 120);
  await app.remove();
  await app.record('being deleted', 0);
}

async function recordCounter({ subject, client }: Cluster): Promise<void> {
  const counter = await subject(SequenceCounter, 'invoices', { auth, version: '1.0.0' });
  await counter.record('just created', 0);
  await counter.record('ready');
  await counter.edit({ version: '9.9.9' });
  await counter.record('unknown version');
  await counter.edit({ version: '1.0.0', replicas: 0 });
  await counter.record('scaled to zero');
  await counter.edit({ version: '6.6.6', replicas: 2 });
  await counter.record('bad image');
  await client.mergePatch(
    Lease,
    { namespace, name: ledgerName('invoices') },
    {
      metadata: { annotations: { 'high.sluice.dev/default': 'damaged' } },
    },
  );
  await counter.record('damaged ledger');
}

async function recordBook({ subject, client, annotateLease, now }: Cluster): Promise<void> {
  const spot = await subject(OrderBook, 'spot', { ...book, version: '1.0.0' });
  await spot.record('just created', 0);
  await spot.record('ready');
  await spot.edit({ version: '9.9.9' });
  await spot.record('unknown version');
  await spot.edit({ version: '1.0.0' });
  await spot.record('fixed');
  await annotateLease(leaseName('spot'), { [reportKeys.activeAt]: rfc3339(now() - 3_600_000) });
  await spot.edit({ hibernation: { afterIdleSeconds: 600 } });
  await spot.record('hibernated');
  await spot.edit({ version: '6.6.6', hibernation: null });
  await spot.record('bad image');

  const metadata = { name: 'taken', namespace };
  await client.create(Service, { apiVersion: 'v1', kind: 'Service', metadata, spec: { ports: [{ port: 80 }] } });
  await (await subject(OrderBook, 'taken', book)).record('name taken');
}

/** Plans the status directly, because the simulated kubelet runs no init containers. */
function followingStandby(): Conditioned {
  const recovery = { standby: true, orderBookName: 'spot', uid: 'old', target: backup.target };
  const standby = bookWith({ replicas: 3, backup, bootstrap: { recovery } });
  const report = {
    recoveryId: recoveryId(effectiveWith(standby).book),
    position: { uid: 'old', sequence: 7, time: rfc3339(0) },
  };
  const lease = leaseWith({ [standbyKeys.report]: JSON.stringify(report) }, leaseName('spot'));
  return { ...standby, status: planned(observedWith(standby, { lease })).status ?? {} };
}

async function recordBackup({ subject, annotateLease, now }: Cluster): Promise<void> {
  const request = await subject(Backup, 'before-upgrade', { orderBookName: 'spot' });
  const report = (annotations: object) => annotateLease(backupName('spot'), annotations);
  const range = (time: string) =>
    JSON.stringify({ fromSequence: 9, fromTime: time, toSequence: 9, toTime: time, gaps: 0 });
  await request.record('just created', 0);
  await request.record('order book not applied yet');
  await subject(OrderBook, 'spot', { ...book, backup });
  await request.record('in progress');
  await report({ [backupKeys.state]: 'SLUICE_BACKUP_UNAVAILABLE', [backupKeys.sentence]: 'Timed out.' });
  await request.record('target unavailable');
  const takenAt = rfc3339(now());
  const snapshot = { name: 'snapshot-9', sequence: 9, takenAt, bytes: 512, verified: true, requests: [request.uid] };
  await report({
    [backupKeys.state]: 'ok',
    [backupKeys.uid]: 'history',
    [backupKeys.range]: range(takenAt),
    [backupKeys.snapshots]: JSON.stringify([snapshot]),
  });
  await request.record('completed');
  await report(backupReport.write({ snapshots: [], missingSnapshots: [snapshot.name] }));
  await request.record('expired', 3700);
}

/** Starts all controllers on a simulated cluster. The `record` function of each subject adds to `states`. */
export async function startCluster(states: HealthStates) {
  const clock = new VirtualClock();
  const random = seededRandom(1);
  const model = new ApiServerModel({ clock, random, crds: definitions, resources: [StorageClass] });
  const stage: Stage = {
    clock,
    random,
    objects: (resource) => model.objects(resource),
    find: (resource, key) => model.peek(resource, key),
    onWrite: (listener) =>
      model.onWrite(({ user, resource, key, before, after }) =>
        listener({ who: user, isOperator: false, sentAt: clock.monotonic(), resource, key, before, after }),
      ),
    client: (userAgent) => createModelCluster(model, { userAgent }).client,
  };
  const client = stage.client('user');
  await prepareCluster(client);
  const { kubelets } = new ClusterSimulator(stage, (input) => {
    const programs = [orderBooks.programs(input), sequenceCounters.programs(input)];
    return { sync: async () => void (await Promise.all(programs.map((one) => one.sync()))) };
  });
  const controllers = [
    appDeploymentController({ catalog, poll: async (pod) => kubelets.drainReport(pod) }),
    sequenceCounterController({ catalog }),
    orderBookController({ catalog }),
    backupController(),
  ];
  const stop = startInMemory(createModelCluster(model, { userAgent: 'operator' }), controllers, { clock, random });
  const wait = (seconds: number) => clock.advance(seconds * 1000);

  /** Creates a resource. With `seconds` 0, `record` keeps the response to the last write, which no operator has seen. */
  async function subject(resource: Resource, name: string, spec: object) {
    const key = { namespace, name };
    const object = { apiVersion: 'sluice.dev/v1alpha1', kind: resource.kind, metadata: key, spec };
    let written: KubeObject | undefined = await client.create(resource, object as KubeObject);
    const uid = written.metadata.uid ?? '';
    return {
      uid,
      async edit(change: object): Promise<void> {
        written = await client.mergePatch(resource, key, { spec: change });
      },
      async remove(): Promise<void> {
        await client.delete(resource, key, { preconditions: { uid } });
        written = model.peek(resource, key);
      },
      async record(situation: string, seconds = 60): Promise<void> {
        await wait(seconds);
        const state = seconds === 0 ? written : model.peek(resource, key);
        states.set(`${resource.kind}: ${situation}`, structuredClone(state) as Conditioned);
      },
    };
  }
  const annotateLease = (name: string, annotations: object) =>
    client.mergePatch(Lease, { namespace, name }, { metadata: { annotations } });
  return { client, objects: stage.objects, subject, annotateLease, wait, stop, now: () => clock.now() };
}
