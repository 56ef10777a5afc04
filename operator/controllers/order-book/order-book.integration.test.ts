import { randomBytes } from 'node:crypto';
import { Backup, OrderBook } from '@sluice/api';
import { backupKeys, quorumKeys } from '@sluice/contract';
import {
  ConfigMap,
  isConflict,
  type KubeClient,
  type KubeObject,
  Lease,
  Namespace,
  PersistentVolumeClaim,
  Pod,
  type Resource,
  Role,
  RoleBinding,
  Service,
  ServiceAccount,
  StatefulSet,
} from '@sluice/runtime';
import { afterAll, beforeAll, beforeEach, expect, inject, it } from 'vitest';
import { backupController } from '../backup/controller.ts';
import { type Recording, readRecordings } from '../testing/previous-release/installation.ts';
import { type RunningController, startController } from '../testing/start-controller.ts';
import { orderBookController } from './controller.ts';
import { ResourceQuota } from './file-journal/quota.ts';
import { hasRaftSidecar } from './spec/previous-release.ts';

// Runs the controller against a real API server and kube-controller-manager. The tests stand in for the kubelet, the
// volume binder and the order book process.

let running: RunningController;
let client: KubeClient;
let namespace: string;
const images = { '1.0.0': 'sluice/order-book:1', '1.1.0': 'sluice/order-book:2' };

beforeAll(async () => {
  const controller = orderBookController({ catalog: { orderBook: images }, highWaterEveryMs: 2_000 });
  running = await startController(inject('kubeconfig'), /^ob-/, controller, backupController());
  ({ client } = running);
});
afterAll(() => running.stop());
beforeEach(async () => {
  namespace = `ob-${randomBytes(4).toString('hex')}`;
  await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
});

const key = (name = 'spot') => ({ namespace, name });

async function apply(spec: object): Promise<void> {
  const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }];
  const object: KubeObject & { spec: object } = {
    apiVersion: 'sluice.dev/v1alpha1',
    kind: 'OrderBook',
    metadata: key(),
    spec: { version: '1.0.0', symbols, auth: { allowAnonymous: true }, ...spec },
  };
  await client.apply(OrderBook, object, { fieldManager: 'user' });
}

function condition(book: OrderBook | undefined, type: string) {
  const found = book?.status?.conditions?.find((item) => item.type === type);
  return found?.observedGeneration === book?.metadata.generation ? found : undefined;
}

async function reaches(what: string, passes: () => Promise<boolean | undefined>): Promise<void> {
  await expect.poll(passes, { timeout: 30_000, interval: 100, message: what }).toBe(true);
}

async function reachesCondition(type: string, expected: object): Promise<void> {
  await expect
    .poll(async () => condition(await client.get(OrderBook, key()), type), { timeout: 30_000, interval: 100 })
    .toMatchObject(expected);
}

interface Report {
  readonly version: string;
  readonly epoch: number;
  readonly sequence: number;
  /** The status of trade publishing to the broker. */
  readonly publishing?: { readonly state: string; readonly waiting: number; readonly sentence?: string };
}

/** Simulates a pod of the latest template starting: it becomes ready, and its process acquires the Lease. */
async function runPod(report: Report): Promise<void> {
  const image = images[report.version as keyof typeof images];
  await reaches(`a pod with ${image}`, async () => {
    // The StatefulSet controller can recreate a pod from the previous template, and then deletes it again.
    const { metadata, status } = (await client.get(StatefulSet, key())) ?? {};
    const pod = await client.get(Pod, key('spot-0'));
    const isLatest =
      status?.observedGeneration === metadata?.generation &&
      pod?.metadata.labels?.['controller-revision-hash'] === status?.updateRevision;
    return isLatest && pod?.metadata.deletionTimestamp === undefined && pod?.spec?.containers[0]?.image === image;
  });
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  await client.mergePatch(Pod, key('spot-0'), { status }, { subresource: 'status' });
  await publish(report);
}

async function publish({ version, epoch, sequence, publishing }: Report): Promise<void> {
  const padded = (value: number): string => String(value).padStart(20, '0');
  const annotations = {
    'sluice.dev/version': version,
    'sluice.dev/epoch': padded(epoch),
    'sluice.dev/sequence': padded(sequence),
    ...(publishing !== undefined && {
      'sluice.dev/publish-state': publishing.state,
      'sluice.dev/trades-waiting': padded(publishing.waiting),
      'sluice.dev/publish-sentence': publishing.sentence ?? null,
    }),
  };
  const spec = { holderIdentity: 'spot-0', renewTime: new Date().toISOString().replace('Z', '000Z') };
  await client.mergePatch(Lease, key('spot-leader'), { metadata: { annotations }, spec });
}

/** Force-deletes the pod, because there is no kubelet to confirm that it has terminated. */
async function endPod(): Promise<void> {
  const pod = await client.get(Pod, key('spot-0'));
  const uid = pod?.metadata.uid;
  if (uid === undefined) return;
  try {
    await client.delete(Pod, key('spot-0'), { preconditions: { uid }, gracePeriodSeconds: 0 });
  } catch (error) {
    // During a rollout, the StatefulSet controller may have replaced the pod since it was read.
    if (!isConflict(error)) throw error;
  }
}

const children: readonly Resource[] = [StatefulSet, Service, ConfigMap, ServiceAccount, Role, RoleBinding, Lease];

async function names(resource: Resource): Promise<string[]> {
  const { items } = await client.list(resource, { namespace });
  return items.map(({ metadata }) => metadata.name).filter((name) => name !== 'kube-root-ca.crt' && name !== 'default');
}

it('a book starts, tracks its leader, causes no writes while idle, and rolls out a new version', async () => {
  await apply({});
  await runPod({ version: '1.0.0', epoch: 1, sequence: 3 });
  await reachesCondition('Ready', { status: 'True', reason: 'LeaderServes' });
  await reachesCondition('Authenticated', { status: 'False', reason: 'AnonymousAllowed' });
  const book = await client.get(OrderBook, key());
  expect(book?.status).toMatchObject({ leader: 'spot-0', epoch: '1', sequence: '3', version: '1.0.0', lag: '0' });
  expect((await names(Service)).sort()).toEqual(['spot', 'spot-leader', 'spot-members', 'spot-read']);
  expect(await names(PersistentVolumeClaim)).toEqual(['data-spot-0']);

  const versions = async () => {
    const all = await Promise.all(
      children.filter((kind) => kind !== Lease).map((kind) => client.list(kind, { namespace })),
    );
    const books = await client.list(OrderBook, { namespace });
    return [books, ...all].flatMap(({ items }) => items.map(({ metadata }) => metadata.resourceVersion));
  };
  const before = await versions();
  for (let renewal = 0; renewal < 5; renewal++) {
    await publish({ version: '1.0.0', epoch: 1, sequence: 3 });
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
  expect(await versions()).toEqual(before);
  await publish({ version: '1.0.0', epoch: 1, sequence: 90 });
  await reaches('the newer sequence', async () => (await client.get(OrderBook, key()))?.status?.sequence === '90');

  await apply({ version: '1.1.0' });
  await reachesCondition('Ready', { status: 'False', reason: 'Progressing' });
  await endPod();
  await runPod({ version: '1.1.0', epoch: 2, sequence: 90 });
  await reachesCondition('Ready', { status: 'True' });
  expect((await client.get(OrderBook, key()))?.status).toMatchObject({ version: '1.1.0', epoch: '2' });
});

it('an unknown version is rejected, and the book keeps running unchanged', async () => {
  await apply({});
  await runPod({ version: '1.0.0', epoch: 1, sequence: 3 });
  await reachesCondition('Ready', { status: 'True' });
  const set = await client.get(StatefulSet, key());
  await apply({ version: '7.0.0' });
  await reachesCondition('Accepted', {
    status: 'False',
    reason: 'UnknownVersion',
    message: "spec.version 7.0.0 is not in the operator's image catalog. Use one of: 1.0.0, 1.1.0.",
  });
  expect((await client.get(StatefulSet, key()))?.metadata.generation).toBe(set?.metadata.generation);
  await apply({});
  await reachesCondition('Accepted', { status: 'True' });
});

it('a book gets its broker settings without secret values, and reports the publishing state', async () => {
  const credentials = { secretName: 'nats-login' };
  const spec = {
    publish: { addresses: ['tls://nats:4222'], subject: 'trades.spot', credentials },
    binary: {},
    accounts: [{ name: 'alice', risk: [{ symbol: 'BTC-EUR', maxQuantity: '1' }] }],
  };
  await apply(spec);
  await runPod({ version: '1.0.0', epoch: 1, sequence: 3 });
  await reachesCondition('Ready', { status: 'True' });
  await reachesCondition('Published', { status: 'Unknown', reason: 'NotReported' });
  const pod = await client.get(Pod, key('spot-0'));
  expect(pod?.spec?.volumes?.find(({ name }) => name === 'broker')?.projected?.sources).toEqual([
    {
      secret: {
        name: 'nats-login',
        optional: true,
        items: [{ key: 'sluice.dev_broker-credentials', path: 'credentials' }],
      },
    },
  ]);
  expect(JSON.stringify(pod?.spec?.containers[0]?.env)).not.toContain('nats-login');
  for (const name of ['spot', 'spot-leader']) {
    const { ports = [] } = (await client.get(Service, key(name)))?.spec ?? {};
    expect(ports.map(({ port }) => port)).toEqual([8080, 8090]);
  }

  const report = { version: '1.0.0', epoch: 1, sequence: 9 };
  const sentence = 'The credentials for the broker cannot be read from /etc/sluice-broker/credentials (ENOENT).';
  await publish({ ...report, publishing: { state: 'SLUICE_PUBLISH_SECRET', waiting: 2, sentence } });
  await reachesCondition('Published', {
    status: 'False',
    reason: 'SecretMissing',
    message:
      '2 trades are waiting to be published. Secret nats-login does not exist or has no key sluice.dev_broker-credentials. Publishing starts within two minutes after you add the key.',
  });
  await reachesCondition('Ready', { status: 'True' });
  await publish({ ...report, publishing: { state: 'SLUICE_BROKER_UNAVAILABLE', waiting: 4, sentence: 'No route.' } });
  await reachesCondition('Published', { status: 'False', reason: 'BrokerUnreachable' });
  await reaches('how many wait', async () => (await client.get(OrderBook, key()))?.status?.tradesWaiting === '4');
  await publish({ ...report, publishing: { state: 'ok', waiting: 0 } });
  await reachesCondition('Published', { status: 'True', reason: 'BrokerTakesTrades' });

  await apply({ ...spec, accounts: [{ name: 'alice', risk: [{ symbol: 'BTC-EUR', maxQuantity: '0.00001' }] }] });
  await reachesCondition('Accepted', { status: 'False', reason: 'InvalidLimit' });
  await apply({});
  await reachesCondition('Accepted', { status: 'True' });
  await endPod();
  await runPod({ version: '1.0.0', epoch: 2, sequence: 9 });
  await reachesCondition('Ready', { status: 'True' });
  const { conditions } = (await client.get(OrderBook, key()))?.status ?? {};
  expect(conditions?.map(({ type }) => type)).not.toContain('Published');
});

it('assets can be corrected until they are in effect, and cannot change afterward', async () => {
  // The longest list shows that the rule stays within the API server's cost limit.
  const names = [...Array.from({ length: 510 }, (_, n) => String(n).padStart(32, 'A')), 'BTC', 'EUR'];
  const withDecimals = (decimals: number, more = {}) =>
    apply({ balances: { assets: names.map((name) => ({ name, decimals })) }, ...more });
  await withDecimals(2, { accounts: [{ name: 'a', fees: [{ symbol: 'UNLISTED', maker: '0%', taker: '0%' }] }] });
  await reachesCondition('Accepted', { status: 'False', reason: 'InvalidBalances' });
  await withDecimals(8);
  await runPod({ version: '1.0.0', epoch: 1, sequence: 3 });
  await reachesCondition('Ready', { status: 'True' });
  await expect(withDecimals(9)).rejects.toThrow('with the same decimals');
  await expect(apply({})).rejects.toThrow('spec.balances may not be removed');
  await withDecimals(8, { accessLog: true });
});

/** Reports a refused expansion as a CSI resizer does, and returns to the size that the volume has. */
async function lowersRefusedRequest(storageClassName: string): Promise<void> {
  const status = {
    allocatedResources: { storage: '3Gi' },
    allocatedResourceStatuses: { storage: 'ControllerResizeInfeasible' },
    conditions: [{ type: 'ControllerResizeError', status: 'True', message: 'over quota' }],
  };
  await client.mergePatch(PersistentVolumeClaim, key('data-spot-0'), { status }, { subresource: 'status' });
  await reachesCondition('VolumeSized', { reason: 'ExpansionFailed', message: expect.stringContaining('over quota') });
  await apply({ storage: { size: '1Gi', storageClassName } });
  await reaches('the lowered request', async () => {
    const claim = await client.get(PersistentVolumeClaim, key('data-spot-0'));
    return claim?.spec?.resources?.requests?.storage === '1025Mi';
  });
}

it('volumes are expanded if the StorageClass allows it, and the condition reports it if not', async () => {
  const name = `fast-${namespace}`;
  const path = '/apis/storage.k8s.io/v1/storageclasses';
  await client.raw('POST', path, { metadata: { name }, provisioner: 'none.example', allowVolumeExpansion: false });
  // Only a bound claim can be expanded.
  await client.raw('POST', '/api/v1/persistentvolumes', {
    metadata: { name },
    spec: {
      storageClassName: name,
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      hostPath: { path: '/none' },
    },
  });
  await apply({ storage: { size: '1Gi', storageClassName: name } });
  await runPod({ version: '1.0.0', epoch: 1, sequence: 3 });
  await reachesCondition('VolumeSized', { status: 'True' });
  await apply({ storage: { size: '2Gi', storageClassName: name } });
  await reachesCondition('VolumeSized', { status: 'False', reason: 'GrowthNotSupported' });
  await apply({ storage: { size: '1Gi', storageClassName: name } });
  await reachesCondition('VolumeSized', { status: 'True' });
  await expect(apply({ storage: { size: '900Mi', storageClassName: name } })).rejects.toThrow('may not shrink');
  await reachesCondition('Ready', { status: 'True' });

  await client.raw('DELETE', `${path}/${name}`);
  await client.raw('POST', path, { metadata: { name }, provisioner: 'none.example', allowVolumeExpansion: true });
  await apply({ storage: { size: '3Gi', storageClassName: name } });
  await reaches('the larger claim', async () => {
    const claim = await client.get(PersistentVolumeClaim, key('data-spot-0'));
    return claim?.spec?.resources?.requests?.storage === '3Gi';
  });
  await reachesCondition('VolumeSized', { status: 'False', reason: 'Growing' });
  if (process.env.SLUICE_KUBERNETES !== '1.30') await lowersRefusedRequest(name);
  await client.raw('DELETE', `${path}/${name}`);
  await client.raw('DELETE', `/api/v1/persistentvolumes/${name}`);
});

it.each(['corrected', 'removed'])('a claim that was never bound follows the spec after a typo is %s', async (fix) => {
  const name = `fast-${namespace}`;
  const path = '/apis/storage.k8s.io/v1/storageclasses';
  await client.raw('POST', path, { metadata: { name }, provisioner: 'none.example' });
  await apply({ storage: { size: '50Ti', storageClassName: 'typo' } });
  await reachesCondition('VolumeSized', { reason: 'StorageClassNotFound' });
  const podUid = async () => (await client.get(Pod, key('spot-0')))?.metadata.uid;
  await expect.poll(podUid, { timeout: 30_000 }).toBeDefined();
  const first = await podUid();
  const storageClassName = fix === 'corrected' ? name : undefined;
  await apply({ storage: { size: '5Gi', storageClassName } });
  await reaches('a new claim', async () => {
    const { spec } = (await client.get(PersistentVolumeClaim, key('data-spot-0'))) ?? {};
    return spec?.resources?.requests?.storage === '5Gi' && spec.storageClassName === storageClassName;
  });
  await reaches('a new pod', async () => ![undefined, first].includes(await podUid()));
  await reachesCondition('VolumeSized', { reason: 'ClaimPending' });
  await client.raw('DELETE', `${path}/${name}`);
});

it.each([
  ['Retain', 'Delete', []],
  ['Delete', 'Retain', ['data-spot-0']],
])('created with %s, changed to %s and deleted immediately: only the volumes %j remain', async (first, last, left) => {
  await apply({ deletionPolicy: first });
  await runPod({ version: '1.0.0', epoch: 1, sequence: 3 });
  await reachesCondition('Ready', { status: 'True' });
  await apply({ deletionPolicy: last });
  const uid = (await client.get(OrderBook, key()))?.metadata.uid ?? '';
  await client.delete(OrderBook, key(), { preconditions: { uid } });
  await reaches('the end of the book', async () => (await client.get(OrderBook, key())) === undefined);
  for (const kind of children) {
    await reaches(`no ${kind.kind} is left`, async () => (await names(kind)).length === 0);
  }
  await endPod();
  await reaches('no pod is left', async () => (await names(Pod)).length === 0);
  // A finalizer protects a claim until the pod that uses it has been deleted.
  await reaches(
    `volumes ${left}`,
    async () => JSON.stringify(await names(PersistentVolumeClaim)) === JSON.stringify(left),
  );
});

/** Creates an OrderBook with three members and scales it to one. The claims of the other two remain. */
async function scaledIn(deletionPolicy: string): Promise<void> {
  await apply({ replicas: 3, deletionPolicy });
  await reaches('three claims that follow the policy', async () => {
    const { items } = await client.list(PersistentVolumeClaim, { namespace });
    const settled = items.filter(
      ({ metadata }) => (metadata.ownerReferences !== undefined) === (deletionPolicy === 'Delete'),
    );
    return settled.length === 3;
  });
  await client.mergePatch(Lease, key('spot-leader'), { metadata: { annotations: { [quorumKeys.members]: 'spot-0' } } });
  await apply({ replicas: 1, deletionPolicy });
  await expect.poll(() => names(Pod)).toEqual(['spot-0']);
}

it.for([
  ['Retain', 'Delete', 0],
  ['Delete', 'Retain', 3],
] as const)(
  'scaled from 3 to 1 under %s, then deleted under %s: %i volumes remain',
  async ([before, after, remaining]) => {
    await scaledIn(before);
    await apply({ replicas: 1, deletionPolicy: after });
    await client.delete(OrderBook, key(), {
      preconditions: { uid: (await client.get(OrderBook, key()))?.metadata.uid ?? '' },
    });
    await expect.poll(async () => [...(await names(OrderBook)), ...(await names(StatefulSet))]).toEqual([]);
    await reaches(`${remaining} claims without an owner`, async () => {
      const { items } = await client.list(PersistentVolumeClaim, { namespace });
      const live = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
      return live.length === remaining && live.every(({ metadata }) => metadata.ownerReferences === undefined);
    });
  },
);

it('a pod that a ResourceQuota rejects is reported with the server’s message', async () => {
  const hard = { 'limits.cpu': '4' };
  const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: key('cpu'), spec: { hard } };
  await client.create(ResourceQuota, quota);
  await client.mergePatch(
    ResourceQuota,
    key('cpu'),
    { status: { hard, used: { 'limits.cpu': '0' } } },
    { subresource: 'status' },
  );
  await apply({});
  await expect
    .poll(async () => condition(await client.get(OrderBook, key()), 'Ready'), { timeout: 90_000, interval: 500 })
    .toMatchObject({ reason: 'PodRejected', message: expect.stringContaining('must specify limits.cpu') });
});

it('a book with a file journal keeps its pod under a tight quota, and is converted once the quota allows it', async () => {
  const isMatch = ({ resource }: Recording) => resource.kind === 'OrderBook' && resource.metadata.name === 'minimal';
  const { resource, children } = readRecordings().find(isMatch) as Recording;
  // An unknown version keeps the operator from creating children before those of the previous release exist.
  await apply({ version: '7.0.0' });
  const uid = (await client.get(OrderBook, key()))?.metadata.uid ?? '';
  const recorded = JSON.stringify(children.find(({ kind }) => kind === 'StatefulSet'))
    .replaceAll(resource.metadata.name, 'spot')
    .replaceAll('order-book:1.0.0', images['1.0.0'])
    .replace(/"uid":"[^"]+"/, `"uid":"${uid}"`)
    .replace('"namespace":"shop"', `"namespace":"${namespace}"`);
  const created = await client.apply(StatefulSet, JSON.parse(recorded), { fieldManager: 'sluice-operator' });
  const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: key('memory') };
  const allow = async (limit: string) => {
    const hard = { 'limits.memory': limit };
    const object: ResourceQuota = { ...quota, spec: { hard } };
    await client.apply(ResourceQuota, object, { fieldManager: 'user' });
    const status = { hard, used: { 'limits.memory': '512Mi' } };
    await client.mergePatch(ResourceQuota, key('memory'), { status }, { subresource: 'status' });
  };
  await apply({});
  await runPod({ version: '1.0.0', epoch: 1, sequence: 3 });
  await reachesCondition('Ready', { status: 'True' });
  await reachesCondition('ReplicatedLog', { reason: 'FileJournal' });
  const pod = await client.get(Pod, key('spot-0'));

  await allow('600Mi');
  await apply({ journal: { type: 'Replicated' } });
  await reachesCondition('Accepted', { reason: 'ConversionExceedsQuota', message: expect.stringContaining('424Mi') });
  expect((await client.get(StatefulSet, key()))?.spec?.template).toEqual(created.spec?.template);
  expect((await client.get(Pod, key('spot-0')))?.metadata.uid).toBe(pod?.metadata.uid);

  await allow('2Gi');
  await expect.poll(async () => hasRaftSidecar(await client.get(Pod, key('spot-0'))), { timeout: 60_000 }).toBe(true);
});

it('a restore can be corrected until it has completed', async () => {
  const recovery = { orderBookName: 'old', target: { volume: { claimName: 'backups' } } };
  await apply({ bootstrap: { recovery: { orderBookName: 'old' } } });
  await reachesCondition('Accepted', { reason: 'NoBackupPlace' });
  await apply({ bootstrap: { recovery } });
  await runPod({ version: '1.0.0', epoch: 1, sequence: 3 });
  await reaches('a volume that records the restore', async () => {
    const claim = await client.get(PersistentVolumeClaim, key('data-spot-0'));
    return claim?.metadata.annotations?.['sluice.dev/restored-from'] !== undefined;
  });
  await reaches(
    'the status',
    async () => (await client.get(OrderBook, key()))?.status?.recovery?.phase === 'Completed',
  );
  await expect(apply({ bootstrap: { recovery: { ...recovery, toSequence: '2' } } })).rejects.toThrow(
    'spec.bootstrap may not change',
  );
});

it('a Backup reaches the backup pod and shows its snapshot, beside the records of scheduled ones', async () => {
  const backup = { schedule: '0 * * * *', target: { volume: { claimName: 'backups' } } };
  const mine = {
    apiVersion: 'sluice.dev/v1alpha1',
    kind: 'Backup',
    metadata: key('mine'),
    spec: { orderBookName: 'spot' },
  };
  await apply({ backup });
  const { uid = '' } = (await client.create(Backup, mine)).metadata;
  const requests = async () =>
    (await client.get(Lease, key('spot-backup')))?.metadata.annotations?.[backupKeys.requests];
  await expect.poll(requests).toBe(uid);
  const snapshotAt = (hour: number) => {
    const takenAt = new Date(Date.UTC(2026, 11, 1, hour)).toISOString();
    return {
      name: `snapshot-${hour}`,
      sequence: hour,
      takenAt,
      bytes: 100,
      verified: true,
      requests: hour === 1 ? [uid] : [],
    };
  };
  const report = (hours: number[]) => {
    const annotations = {
      [backupKeys.state]: 'ok',
      [backupKeys.uid]: 'uid',
      [backupKeys.snapshots]: JSON.stringify(hours.map(snapshotAt)),
    };
    return client.mergePatch(Lease, key('spot-backup'), { metadata: { annotations } });
  };
  const listed = async () =>
    (await client.list(Backup, { namespace })).items.map(
      ({ metadata, status }) => `${metadata.name} ${status?.sequence}`,
    );
  await report([0, 1]);
  await expect.poll(listed).toEqual(['mine 1', 'spot-20261201-000000 0']);
  await expect.poll(requests).toBeUndefined();
  const later = Array.from({ length: 10 }, (_, at) => at + 10);
  await report(later);
  await expect.poll(listed).toEqual(['mine 1', ...later.map((hour) => `spot-20261201-${hour}0000 ${hour}`)]);

  await apply({});
  await reaches('no backup pod', async () => (await client.get(StatefulSet, key('spot-backup')))?.spec?.replicas === 0);
});
