import { FleetUpgrade, OrderBook, SequenceCounter } from '@sluice/api';
import { type KubeObject, Pod, type Resource, StatefulSet } from '@sluice/runtime';
import { ApiServerModel, createModelCluster, type Stage, seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { expect, onTestFinished, test } from 'vitest';
import { controllers } from '../../controllers.ts';
import { StorageClass } from '../order-book/observe.ts';
import { bookPrograms } from './cluster/book-programs.ts';
import { counterPrograms } from './cluster/counter-programs.ts';
import { addNode } from './cluster/nodes.ts';
import type { PartInput } from './cluster/part.ts';
import { ClusterSimulator } from './cluster/simulator.ts';
import { catalog as testCatalog } from './scenarios/catalog.ts';
import { definitions } from './scenarios/definitions.ts';
import { startInMemory } from './start-in-memory.ts';

// The real controllers of all three kinds, with simulated pods. Version 6.6.6 never becomes ready.

const books = { ...testCatalog.orderBook, '7.0.0': 'book:7' };
const counters = { ...testCatalog.sequenceCounter, '7.0.0': 'counter:7' };
const versions = Object.fromEntries(
  [books, counters].flatMap(Object.entries).map(([version, image]) => [image, version]),
);
const only = (images: Record<string, string>, ...wanted: string[]) =>
  Object.fromEntries(Object.entries(images).filter(([version]) => wanted.includes(version)));

async function cluster() {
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
  const simulator = new ClusterSimulator(stage, (input: PartInput) => {
    const parts = [bookPrograms(versions)(input), counterPrograms(input)];
    return { sync: async () => void (await Promise.all(parts.map((part) => part.sync()))) };
  });
  const client = stage.client('user');
  let stop = async () => {};
  onTestFinished(async () => {
    await stop();
    expect(simulator.failures).toEqual([]);
  });
  async function startWith(...wanted: string[]) {
    await stop();
    const catalog = { ...testCatalog, orderBook: only(books, ...wanted), sequenceCounter: only(counters, ...wanted) };
    stop = startInMemory(createModelCluster(model, { userAgent: 'operator' }), controllers({ catalog }), {
      clock,
      random,
    });
    await clock.advance(30_000);
  }
  async function create(resource: Resource, name: string, spec: object) {
    const metadata = { name, ...(resource.namespaced && { namespace: 'shop' }) };
    await client.create(resource, {
      apiVersion: 'sluice.dev/v1alpha1',
      kind: resource.kind,
      metadata,
      spec,
    } as KubeObject);
    await clock.advance(30_000);
  }
  const managed = { channel: 'stable', upgrade: 'Fleet', auth: { allowAnonymous: true } };
  const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }];
  const addBook = (name: string) => create(OrderBook, name, { ...managed, symbols });
  const addCounter = (name: string, rest = {}) => create(SequenceCounter, name, { ...managed, replicas: 1, ...rest });
  async function upgrade(name: string, spec: object) {
    await create(FleetUpgrade, name, { soakSeconds: 30, progressDeadlineSeconds: 120, ...spec });
    await clock.advance(300_000);
    return model.peek(FleetUpgrade, { namespace: '', name })?.status;
  }
  async function remove(resource: Resource, key: { namespace: string; name: string }) {
    await client.delete(resource, key, { preconditions: { uid: model.peek(resource, key)?.metadata.uid ?? '' } });
    await clock.advance(60_000);
  }
  const running = () =>
    Object.fromEntries(
      model.objects(Pod).map(({ metadata, spec }) => [metadata.name, versions[spec?.containers[0]?.image ?? '']]),
    );
  await addNode(client, 'worker');
  await startWith('1.0.0');
  for (const name of ['a', 'b']) await addBook(`book-${name}`);
  for (const name of ['a', 'b']) await addCounter(`counter-${name}`);
  return { model, client, clock, startWith, addBook, addCounter, upgrade, remove, running };
}

const all = (version: string) => ({
  'book-a-0': version,
  'book-b-0': version,
  'counter-a-0': version,
  'counter-b-0': version,
});
const inShop = (name: string) => ({ namespace: 'shop', name });

test('a new catalog version is installed only by a FleetUpgrade, which changes no spec', async () => {
  const { model, startWith, upgrade, remove, running } = await cluster();
  await startWith('1.0.0', '1.1.0');
  expect(running()).toEqual(all('1.0.0'));
  expect(model.peek(SequenceCounter, inShop('counter-a'))?.status?.conditions).toContainEqual(
    expect.objectContaining({ type: 'UpToDate', reason: 'WaitsForFleetUpgrade' }),
  );
  expect(await upgrade('up', { version: '1.1.0' })).toMatchObject({ upgraded: 4, completionTime: expect.any(String) });
  await remove(FleetUpgrade, { namespace: '', name: 'up' });
  await remove(StatefulSet, inShop('counter-b'));
  await startWith('1.0.0', '1.1.0', '7.0.0');
  expect(running()).toEqual(all('1.1.0'));
  const resources = [...model.objects(OrderBook), ...model.objects(SequenceCounter)];
  expect(resources.map(({ metadata }) => metadata.generation)).toEqual([1, 1, 1, 1]);
});

test('a broken version stops in the first wave, new resources avoid it, and a later version repairs it', async () => {
  const { startWith, addBook, upgrade, remove, running } = await cluster();
  await startWith('1.0.0', '6.6.6');
  expect(await upgrade('broken', { version: '6.6.6' })).toMatchObject({ wave: 1, failure: { namespace: 'shop' } });
  await addBook('book-c');
  expect(running()).toEqual({ ...all('1.0.0'), 'book-a-0': '6.6.6', 'counter-a-0': '6.6.6', 'book-c-0': '1.0.0' });
  await startWith('1.0.0', '7.0.0');
  await remove(FleetUpgrade, { namespace: '', name: 'broken' });
  expect(await upgrade('fix', { version: '7.0.0', includeUnready: true })).toMatchObject({ upgraded: 5 });
  expect(running()).toEqual({ ...all('7.0.0'), 'book-c-0': '7.0.0' });
});

test('removing a running version from the catalog upgrades nothing', async () => {
  const { model, startWith, running } = await cluster();
  await startWith('1.1.0');
  expect(running()).toEqual(all('1.0.0'));
  expect(model.peek(OrderBook, inShop('book-a'))?.status?.conditions).toContainEqual(
    expect.objectContaining({ type: 'Accepted', message: expect.stringContaining('1.0.0 is no longer in') }),
  );
});

test.for([
  { resource: OrderBook, name: 'book-a' },
  { resource: SequenceCounter, name: 'counter-a' },
])('the running version of a $resource.kind stays in its status while the spec has an unknown one', async (subject) => {
  const { model, client, clock, startWith } = await cluster();
  const resource = subject.resource as Resource<OrderBook>;
  const key = inShop(subject.name);
  const status = () => model.peek(resource, key)?.status;
  await client.mergePatch(resource, key, { spec: { version: '9.9.9', channel: null, upgrade: null } });
  await clock.advance(30_000);
  expect(status()?.conditions).toContainEqual(expect.objectContaining({ type: 'Accepted', reason: 'UnknownVersion' }));
  expect(status()?.version).toBe('1.0.0');

  await startWith('1.1.0', '6.6.6');
  expect(status()?.version, 'after the running version has left the catalog').toBe('1.0.0');

  await startWith('1.0.0', '6.6.6');
  await client.mergePatch(resource, key, { spec: { version: '6.6.6' } });
  await clock.advance(30_000);
  expect(status()?.version, 'after the pods have left that version').toBeUndefined();
});

test('a counter upgrades by itself in its maintenance window, and drops UpToDate with its channel', async () => {
  const { model, client, clock, startWith, addCounter, running } = await cluster();
  await addCounter('nightly', { upgrade: 'InWindow', maintenance: { windows: [{ startTime: '00:30' }] } });
  await startWith('1.0.0', '1.1.0');
  expect(running()['nightly-0']).toBe('1.0.0');
  await clock.advance(1_800_000);
  expect(running()['nightly-0']).toBe('1.1.0');
  const pinned = { version: '1.1.0', channel: null, upgrade: null, maintenance: null };
  await client.mergePatch(SequenceCounter, inShop('nightly'), { spec: pinned });
  await clock.advance(5_000);
  const { status } = model.peek(SequenceCounter, inShop('nightly')) ?? {};
  expect(status?.conditions?.map(({ type }) => type)).not.toContain('UpToDate');
  expect(status?.selectedVersion).toBeUndefined();
});
