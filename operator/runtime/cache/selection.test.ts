import { Registry } from 'prom-client';
import { afterEach, expect, test } from 'vitest';
import { ConfigMap, type KubeObject, Node } from '../kube/index.ts';
import type { Transport } from '../kube/transport.ts';
import { createLogger } from '../telemetry/log.ts';
import { ApiServerModel, createModelCluster } from '../testing/model/index.ts';
import { seededRandom } from '../testing/seeded-random.ts';
import { VirtualClock } from '../testing/virtual-clock.ts';
import type { Change, Informer } from './informer.ts';
import { createInformers } from './informers.ts';

let stop = new AbortController();
afterEach(() => stop.abort());

/** Creates an in-memory API server with the namespaces a, b and c, and informers for it. */
function world({ streamedLists = false } = {}) {
  stop = new AbortController();
  const clock = new VirtualClock();
  const random = seededRandom(1);
  const model = new ApiServerModel({ clock, random, namespaces: ['a', 'b', 'c'] });
  const cluster = createModelCluster(model, { userAgent: 'cache' });
  const registry = new Registry();
  const log = createLogger('test', 'silent');
  const informers = createInformers({ cluster, clock, random, log, registry, streamedLists });
  const { client } = createModelCluster(model, { userAgent: 'person' });
  /** Advances the clock so that `work` completes and its changes reach the caches. */
  const done = async <T>(work: Promise<T>): Promise<T> => {
    await clock.advance(1_000);
    return work;
  };
  const write = (namespace: string, name: string, labels: Record<string, string> = {}): Promise<KubeObject> => {
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name, labels } };
    return done(client.apply(ConfigMap, object, { fieldManager: 'person' }));
  };
  const run = async (): Promise<void> => {
    informers.start(stop.signal);
    await clock.advance(1_000);
  };
  return { clock, client, cluster, model, informers, registry, write, done, run };
}

const annotations = { note: 'x'.repeat(250_000) };
const large = (name: string): ConfigMap => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { namespace: 'a', name, annotations },
});

function names(informer: Informer, from: ReturnType<typeof world>): string[] {
  const all = from.informers.reader([informer]).list(informer.resource, '');
  return all.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
}

const version = ({ metadata }: KubeObject): string => metadata.resourceVersion ?? '';

test.each([false, true])(
  'a label-selected cache holds only matching objects, from list and watch, streamed: %s',
  async (streamedLists) => {
    const it = world({ streamedLists });
    const ours = it.informers.informer(ConfigMap, { labels: { team: 'ours' } });
    const marked = it.informers.informer(ConfigMap, { labels: { mark: true } });
    const changes: Change<ConfigMap>[] = [];
    ours.subscribe((change) => changes.push(change));
    await it.write('a', 'first', { team: 'ours', mark: '1' });
    await it.write('a', 'foreign', { team: 'theirs' });
    await it.run();
    expect(names(ours, it)).toEqual(['a/first']);
    await it.write('b', 'second', { team: 'ours' });
    await it.write('b', 'foreign', { mark: '' });
    expect(names(ours, it)).toEqual(['a/first', 'b/second']);
    expect(names(marked, it)).toEqual(['a/first', 'b/foreign']);
    // Removing the label removes an object from this cache, and adding the label adds it.
    changes.length = 0;
    await it.write('a', 'first', { team: 'theirs', mark: '1' });
    await it.write('a', 'foreign', { team: 'ours' });
    expect(changes.map(({ type, object }) => `${type} ${object.metadata.name}`)).toEqual([
      'deleted first',
      'added foreign',
    ]);
    expect(names(marked, it)).toEqual(['a/first', 'b/foreign']);
  },
);

test('a label-selected cache stores none of 1,000 foreign ConfigMaps with 250 kB of annotations each', async () => {
  const it = world();
  const { transport } = it.cluster;
  let received = 0;
  const counted: Transport = {
    ...transport,
    async request(request) {
      const answer = await transport.request(request);
      received += JSON.stringify(answer).length;
      return answer;
    },
    async *stream(request) {
      for await (const chunk of transport.stream(request)) {
        received += chunk.length;
        yield chunk;
      }
    },
  };
  const parts = { cluster: { transport: counted }, clock: it.clock, random: seededRandom(1) };
  const informers = createInformers({ ...parts, log: createLogger('test', 'silent') });
  informers.informer(ConfigMap, { labels: { team: 'ours' }, metadataOnly: true });
  const foreign = (index: number) => it.client.create(ConfigMap, large(`foreign-${index}`));
  await it.done(Promise.all(Array.from({ length: 500 }, (_, index) => foreign(index))));
  informers.start(stop.signal);
  await it.clock.advance(1_000);
  await it.done(Promise.all(Array.from({ length: 500 }, (_, index) => foreign(500 + index))));
  await it.write('a', 'ours', { team: 'ours' });
  expect(informers.reader().list(ConfigMap, '')).toHaveLength(1);
  expect(received).toBeLessThan(10_000);
});

test('informers are shared by resource, mode, labels and namespaces, regardless of their order', () => {
  const { informers } = world();
  const one = informers.informer(ConfigMap, { labels: { a: '1', b: true }, namespaces: ['a', 'b'] });
  expect(informers.informer(ConfigMap, { labels: { b: true, a: '1' }, namespaces: ['b', 'a', 'b'] })).toBe(one);
  const others = [
    informers.informer(ConfigMap, { labels: { a: '1' }, namespaces: ['a', 'b'] }),
    informers.informer(ConfigMap, { labels: { a: '1', b: true }, namespaces: ['a'] }),
    informers.informer(ConfigMap, { labels: { a: '1', b: true } }),
    informers.informer(ConfigMap, { labels: { a: '1', b: true }, namespaces: ['a', 'b'], metadataOnly: true }),
  ];
  expect(new Set([one, ...others]).size).toBe(5);
});

test('each reader reads its own selection; a reader over two selections of a resource is rejected', async () => {
  const it = world();
  const red = it.informers.informer(ConfigMap, { labels: { color: 'red' } });
  const blue = it.informers.informer(ConfigMap, { labels: { color: 'blue' } });
  const blueMetadata = it.informers.informer(ConfigMap, { labels: { color: 'blue' }, metadataOnly: true });
  await it.write('a', 'x', { color: 'red' });
  await it.write('a', 'y', { color: 'blue' });
  await it.run();
  const read = (...of: Informer[]) => it.informers.reader(of).list(ConfigMap, 'a');
  expect(read(red).map(({ metadata }) => metadata.name)).toEqual(['x']);
  expect(read(blueMetadata).map(({ metadata }) => metadata.name)).toEqual(['y']);
  expect(read(blueMetadata, blue)).toBe(read(blue));
  expect(() => it.informers.reader([red, blue])).toThrow(
    'configmaps would be read from two caches, "color=red in all namespaces" and "color=blue in all namespaces"',
  );
  expect(() => it.informers.reader()).toThrow('two caches');
});

test('a cache of several namespaces has one watch for each and no objects from other namespaces', async () => {
  const it = world();
  const some = it.informers.informer(ConfigMap, { namespaces: ['b', 'a'] });
  for (const namespace of ['a', 'b', 'c']) await it.write(namespace, 'x');
  expect(it.informers.missing()).toEqual(['configmaps in a, b']);
  expect(some.synced()).toBe(false);
  await it.run();
  expect([it.informers.missing(), some.synced()]).toEqual([[], true]);
  await it.write('b', 'y');
  await it.write('c', 'y');
  expect(names(some, it)).toEqual(['a/x', 'b/x', 'b/y']);
  expect(it.informers.reader().list(ConfigMap, 'b')).toHaveLength(2);
  expect(it.informers.reader().list(ConfigMap, 'c')).toEqual([]);
  const y = it.informers.reader().get(ConfigMap, { namespace: 'b', name: 'y' });
  await it.done(
    it.client.delete(ConfigMap, { namespace: 'b', name: 'y' }, { preconditions: { uid: y?.metadata.uid ?? '' } }),
  );
  expect(names(some, it)).toEqual(['a/x', 'b/x']);
  const lists = await it.registry.getSingleMetric('reflector_lists_total')?.get();
  expect(lists?.values).toMatchObject([
    { value: 2, labels: { resource: 'configmaps', selector: '', reason: 'start' } },
  ]);
});

test('a write is awaited in the watch of its namespace, and is not awaited if no watch covers it', async () => {
  const it = world();
  const some = it.informers.informer(ConfigMap, { namespaces: ['a', 'b'], labels: { team: 'ours' } });
  await it.run();
  const caughtUp = async (object: KubeObject): Promise<boolean | undefined> => {
    const { namespace = '', name, labels } = object.metadata;
    if (!some.selects({ namespace }, labels)) return undefined;
    return it.done(some.caughtUp({ namespace, name }, version(object), 500));
  };
  expect(await caughtUp(await it.write('b', 'x', { team: 'ours' }))).toBe(true);
  expect(await caughtUp(await it.write('b', 'y', { team: 'theirs' }))).toBeUndefined();
  expect(await caughtUp(await it.write('c', 'x', { team: 'ours' }))).toBeUndefined();
  // Progress is tracked per namespace: the watch of b has reached this resourceVersion, but the watch of a has not.
  const ofB = await it.write('b', 'z', { team: 'ours' });
  expect(await it.done(some.caughtUp({ namespace: 'a', name: 'z' }, version(ofB), 500))).toBe(false);
});

test('a cluster-scoped resource is watched in full, regardless of the configured namespaces', async () => {
  const it = world();
  it.informers.informer(Node, { namespaces: ['a'] });
  await it.done(
    it.client.apply(Node, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'n1' } }, { fieldManager: 'person' }),
  );
  await it.run();
  expect(it.informers.reader().list(Node, '')).toHaveLength(1);
});

test('each selection reports its size in a separate metric series', async () => {
  const it = world();
  it.informers.informer(ConfigMap, { labels: { color: 'red' } });
  it.informers.informer(ConfigMap, { labels: { color: 'blue' } });
  await it.write('a', 'x', { color: 'red' });
  await it.run();
  const gauge = await it.registry.getSingleMetric('reflector_objects')?.get();
  expect(gauge?.values.map(({ labels, value }) => [labels.selector, value])).toEqual([
    ['color=red', 1],
    ['color=blue', 0],
  ]);
});

test.each([
  [{}, true],
  [{ namespaces: ['a'] }, true],
  [{ namespaces: ['b'] }, false],
  [{ labels: { app: 'web' } }, false],
])('with the selection %j, isUnfiltered is %s in namespace a', (selection, expected) => {
  const { informers } = world();
  const cache = informers.reader([informers.informer(ConfigMap, selection)]);
  expect(cache.isUnfiltered?.(ConfigMap, { namespace: 'a', name: 'web' })).toBe(expected);
});
