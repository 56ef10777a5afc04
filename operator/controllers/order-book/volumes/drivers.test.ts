import { OrderBook } from '@sluice/api';
import { quorumKeys, reportKeys, transitionKeys } from '@sluice/contract';
import { Lease, PersistentVolumeClaim, Pod } from '@sluice/runtime';
import { ApiServerModel, createModelCluster, type Stage, seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { expect, onTestFinished, test } from 'vitest';
import { bookPrograms } from '../../testing/cluster/book-programs.ts';
import { addNode } from '../../testing/cluster/nodes.ts';
import { ClusterSimulator } from '../../testing/cluster/simulator.ts';
import type { DriverParameters, SimulatedClass } from '../../testing/cluster/volumes.ts';
import { definitions } from '../../testing/scenarios/definitions.ts';
import { startInMemory } from '../../testing/start-in-memory.ts';
import { orderBookController } from '../controller.ts';
import { StorageClass } from '../observe.ts';
import { quantityBytes } from '../spec/quantity.ts';
import { images, specOf } from '../testing/world.ts';

// The real controller with one member, on the simulated storage drivers.

const keyOf = (name: string) => ({ namespace: 'shop', name });

async function bookOn(parameters: DriverParameters, storage: object = {}) {
  const clock = new VirtualClock();
  const random = seededRandom(1);
  const model = new ApiServerModel({
    clock,
    random,
    crds: definitions,
    resources: [StorageClass],
    namespaces: ['shop'],
  });
  const stage: Stage = {
    clock,
    random,
    objects: (resource) => model.objects(resource),
    find: (resource, key) => model.peek(resource, key),
    onWrite: (fn) => void model.onWrite((write) => fn({ ...write, who: write.user, isOperator: false, sentAt: 0 })),
    client: (userAgent) => createModelCluster(model, { userAgent }).client,
  };
  const simulator = new ClusterSimulator(stage, bookPrograms({ 'book:1': '1.0.0' }));
  const client = stage.client('user');
  const controller = orderBookController({ clock, catalog: { orderBook: images } });
  const stop = startInMemory(createModelCluster(model, { userAgent: 'operator' }), [controller], { clock, random });
  onTestFinished(async () => {
    await stop();
    expect(simulator.failures).toEqual([]);
  });
  const settle = (ms = 30_000) => clock.advance(ms);
  const driver: SimulatedClass = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: 'disk' },
    allowVolumeExpansion: true,
    parameters,
  };
  await addNode(client, 'node');
  await client.create(StorageClass, driver);
  const spec = specOf({ storage: { size: '1Gi', storageClassName: 'disk', ...storage } });
  await client.create(OrderBook, {
    apiVersion: 'sluice.dev/v1alpha1',
    kind: 'OrderBook',
    metadata: keyOf('spot'),
    spec,
  });
  await settle();

  const claim = () => model.peek(PersistentVolumeClaim, keyOf('data-spot-0'));
  const sizes = () => ({
    request: claim()?.spec?.resources?.requests?.storage,
    capacity: claim()?.status?.capacity?.storage,
  });
  async function patch(change: object): Promise<void> {
    await client.mergePatch(OrderBook, keyOf('spot'), change);
    await settle();
  }
  return {
    settle,
    sizes,
    patch,
    resize: (change: object) => patch({ spec: { storage: change } }),
    podUid: () => model.peek(Pod, keyOf('spot-0'))?.metadata.uid,
    condition: () =>
      model.peek(OrderBook, keyOf('spot'))?.status?.conditions?.find(({ type }) => type === 'VolumeSized'),
    async removeClass() {
      const key = { namespace: '', name: 'disk' };
      await client.delete(StorageClass, key, {
        preconditions: { uid: model.peek(StorageClass, key)?.metadata.uid ?? '' },
      });
    },
    /** Reports that the filesystem, which is slightly smaller than its volume, fills to 95%. */
    async fill() {
      const bytes = Math.round(0.97 * (quantityBytes(sizes().capacity ?? '') ?? 0));
      for (const percent of ['60', '95']) {
        const annotations = { [reportKeys.volumeBytes]: String(bytes), [quorumKeys.diskUsed]: percent };
        await client.mergePatch(Lease, keyOf('spot-leader'), { metadata: { annotations } });
        await settle();
      }
    },
  };
}

test.for([
  ['rounds to whole GiB', { roundUpTo: '1Gi' }, ['2Gi', '3072Mi', '5Gi']],
  ['has a 10 GiB minimum', { minimumSize: '10Gi' }, ['15360Mi', '23040Mi', '34560Mi']],
] as const)('a volume grows on a driver that %s', async ([, parameters, capacities]) => {
  const book = await bookOn(parameters, { maxSize: '100Gi' });
  expect(book.sizes().request).toBe('1Gi');
  for (const capacity of capacities) {
    await book.fill();
    expect(book.sizes().capacity).toBe(capacity);
  }
});

test('a full volume that the driver rounded up beyond maxSize is reported', async () => {
  const book = await bookOn({ minimumSize: '10Gi' }, { maxSize: '5Gi' });
  await book.fill();
  expect(book.condition()?.reason).toBe('MaxSizeReached');
});

test('the driver refuses an expansion: its error is quoted', async () => {
  const book = await bookOn({ quota: '100Gi' });
  await book.resize({ size: '50Ti' });
  expect(book.condition()?.reason).toBe('ExpansionFailed');
  expect(book.condition()?.message).toContain('50Ti exceeds the quota of 100Gi');
});

test.for([
  [{ size: '50Gi' }, '50Gi'],
  [{ size: '50Gi', maxSize: '64Ti' }, '50Gi'],
  [{ size: '1Gi' }, '1025Mi'],
] as const)('50Ti by mistake, then corrected to %j: the request is lowered to %s', async ([storage, size]) => {
  const book = await bookOn({ quota: '100Gi' });
  await book.resize({ size: '50Ti' });
  await book.resize(storage);
  expect(book.sizes()).toEqual({ request: size, capacity: size });
  expect(book.condition()?.status).toBe('True');
});

test('50Ti by mistake, then corrected: a request that the cluster cannot lower is reported', async () => {
  const book = await bookOn({ quota: '100Gi', legacyResizer: 'true' });
  await book.resize({ size: '50Ti' });
  await book.resize({ size: '1Gi' });
  expect(book.sizes().request).toBe('50Ti');
  expect(book.condition()).toMatchObject({ status: 'False', reason: 'RequestTooLarge' });
  expect(book.condition()?.message).toContain('still requests 50Ti instead of 1Gi');
});

test('FileSystemResizePending is completed by a restart, after the kubelet had time to resize online', async () => {
  const book = await bookOn({ needsRestart: 'true' });
  const pod = book.podUid();
  await book.resize({ size: '2Gi' });
  expect(book.condition()?.reason).toBe('FileSystemResizePending');
  expect(book.podUid()).toBe(pod);
  await book.settle(180_000);
  expect(book.sizes().capacity).toBe('2Gi');
  expect(book.condition()?.status).toBe('True');
});

test('a claim whose StorageClass does not exist stays Pending, and the class is named', async () => {
  const book = await bookOn({}, { storageClassName: 'typo' });
  expect(book.sizes().capacity).toBeUndefined();
  expect(book.condition()?.message).toContain('StorageClass typo does not exist');
});

test.for([transitionKeys.restore, transitionKeys.demote])(
  'with %s, the StorageClass of a bound claim is verified, even if only the claim template names it',
  async (annotation) => {
    const book = await bookOn({});
    await book.removeClass();
    await book.resize({ storageClassName: null });
    expect(book.condition()?.status).toBe('True');
    await book.patch({ metadata: { annotations: { [annotation]: 'request' } }, spec: { deletionPolicy: 'Delete' } });
    expect(book.condition()?.message).toContain('StorageClass disk does not exist');
  },
);
