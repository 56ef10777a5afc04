import { expect, test } from 'vitest';
import { cases } from '../../../test-harness/tier.ts';
import { createInformers } from '../cache/informers.ts';
import { KubeApiError } from '../kube/client.ts';
import type { KubeObject } from '../kube/object.ts';
import { ConfigMap } from '../kube/resources.ts';
import { createLogger } from '../telemetry/log.ts';
import { seededRandom } from '../testing/seeded-random.ts';
import { VirtualClock } from '../testing/virtual-clock.ts';
import { createFaultyServer } from './testing/faulty-server.ts';

const SEEDS = Array.from({ length: cases(300) }, (_, i) => i + 1);

type StreamedLists = Parameters<typeof createFaultyServer>[3];

/** If `streamed` is set, the informer requests streaming lists, and the value selects how the server handles them. */
function world(seed: number, faultRate: number, streamed?: StreamedLists, optional = false) {
  const clock = new VirtualClock();
  const random = seededRandom(seed);
  const server = createFaultyServer(clock, random, faultRate, streamed);
  const log = createLogger('test', 'silent');
  const informers = createInformers({ cluster: server, clock, random, log, streamedLists: streamed !== undefined });
  const informer = informers.informer(ConfigMap, { optional });
  const reported = new Map<string, KubeObject>();
  informer.subscribe((change) => {
    const { name } = change.object.metadata;
    if (change.type === 'deleted') reported.delete(name);
    else reported.set(name, change.object);
  });
  const controller = new AbortController();
  return { clock, random, server, informers, informer, reported, controller };
}

const versions = (objects: Iterable<KubeObject>) =>
  [...objects].map(({ metadata }) => `${metadata.name} ${metadata.uid} ${metadata.resourceVersion}`).sort();

test('after any faults, the watch is running and the cache is complete', async () => {
  const total = new Map<string, number>();
  for (const seed of SEEDS) {
    const streamed = ([undefined, 'served', undefined, 'rejected'] as const)[seed % 4];
    const { clock, random, server, informers, reported, controller } = world(seed, 0.25, streamed);
    for (let i = 0; i < 600; i++) server.write(`first-${i}`);
    informers.start(controller.signal);
    for (let i = 0; i < 40; i++) {
      const name = `later-${Math.floor(random() * 10)}`;
      if (random() < 0.3) server.remove(name);
      else server.write(name);
      if (random() < 0.1) server.compact();
      await clock.advance(random() * 4_000);
    }
    server.calm();
    // Wait for the maximum backoff plus the slowest list. After that, the watch must be running again.
    await clock.advance(60_000);
    server.write('last');
    await clock.advance(1_000);
    const expected = versions(server.objects.values());
    expect(versions(informers.reader().list(ConfigMap, 'n')), `seed ${seed}`).toEqual(expected);
    expect(versions(reported.values()), `changes reported, seed ${seed}`).toEqual(expected);
    controller.abort();
    await clock.advance(0);
    expect(clock.pending, `timers left, seed ${seed}`).toBe(0);
    for (const [fault, count] of server.faults) total.set(fault, (total.get(fault) ?? 0) + count);
  }
  expect(total.size).toBe(17);
  expect(Math.min(...total.values())).toBeGreaterThan(SEEDS.length / 6);
}, 120_000);

test.each([undefined, 'served'] as const)(
  'an optional resource can be installed later and removed again (lists %s)',
  async (streamed) => {
    const { clock, server, informers, informer, controller } = world(9, 0, streamed, true);
    const { request, stream } = server.transport;
    let isThere = false;
    const missing = new KubeApiError(404, 'NotFound', 'the server could not find the requested resource');
    server.transport.request = (call) => (isThere ? request(call) : Promise.reject(missing));
    server.transport.stream = (call) => {
      if (!isThere) throw missing;
      return stream(call);
    };
    const reader = informers.reader();
    server.write('one');
    informers.start(controller.signal);
    await clock.advance(100);
    expect([informer.synced(), reader.isServed(ConfigMap), reader.list(ConfigMap, 'n').length]).toEqual([
      true,
      false,
      0,
    ]);
    isThere = true;
    await clock.advance(40_000);
    expect([reader.isServed(ConfigMap), reader.list(ConfigMap, 'n').length]).toEqual([true, 1]);
    isThere = false;
    // The server closes the watch, and the next request finds that the resource is no longer served.
    await clock.advance(400_000);
    expect([reader.isServed(ConfigMap), reader.list(ConfigMap, 'n').length]).toEqual([false, 0]);
    controller.abort();
    await clock.advance(0);
    expect(clock.pending).toBe(0);
  },
);

test.each([
  ['served', 0, 1],
  ['rejected', 1, 1],
  // A server that ignores `sendInitialEvents` sends objects but no end marker. After a minute, the reflector falls back
  // to a paginated list.
  ['unknown', 1, 1],
] as const)('a streaming list fills the cache when server support is %s', async (streamed, lists, watches) => {
  const { clock, server, informers, controller } = world(5, 0, streamed);
  for (let i = 0; i < 600; i++) server.write(`first-${i}`);
  const paged: string[] = [];
  const opened: string[] = [];
  const { request, stream } = server.transport;
  server.transport.request = (call) => {
    paged.push(call.path);
    return request(call);
  };
  server.transport.stream = (call) => {
    opened.push(call.path);
    return stream(call);
  };
  informers.start(controller.signal);
  await clock.advance(65_000);
  expect(informers.reader().list(ConfigMap, 'n')).toHaveLength(600);
  server.write('later');
  server.remove('first-0');
  await clock.advance(100);
  expect(versions(informers.reader().list(ConfigMap, 'n'))).toEqual(versions(server.objects.values()));
  expect(paged).toHaveLength(lists * 2);
  expect(opened.filter((path) => path.includes('sendInitialEvents=true'))).toHaveLength(1);
  expect(opened.filter((path) => path.includes('resourceVersion='))).toHaveLength(lists * watches);
  controller.abort();
  await clock.advance(0);
  expect(clock.pending).toBe(0);
});

test('an unresponsive watch is abandoned shortly after its requested timeout', async () => {
  const { clock, server, informers, controller } = world(7, 0);
  const silent = { ...server.transport };
  let opened = 0;
  let deadlineMs = 0;
  silent.stream = async function* (request) {
    opened++;
    deadlineMs = request.timeoutMs;
    yield* [];
    await new Promise((_, reject) => clock.setTimer(request.timeoutMs, () => reject(new Error('deadline'))));
  };
  server.transport.stream = silent.stream;
  informers.start(controller.signal);
  await clock.advance(1_000);
  expect(opened).toBe(1);
  expect(deadlineMs).toBeGreaterThan(261_000);
  expect(deadlineMs).toBeLessThan(340_000);
  await clock.advance(340_000);
  expect(opened).toBe(2);
  controller.abort();
});

test('an idle hour needs one list, and watches resume from the last bookmark', async () => {
  const { clock, server, informers, controller } = world(11, 0);
  server.write('a');
  const lists: string[] = [];
  const { request } = server.transport;
  server.transport.request = (call) => {
    lists.push(call.path);
    return request(call);
  };
  informers.start(controller.signal);
  await clock.advance(3_600_000);
  expect(lists).toHaveLength(1);
  controller.abort();
});

test('waiting for an own write ends when the watch delivers it, or on timeout', async () => {
  const { clock, server, informers, informer, controller } = world(13, 0);
  informers.start(controller.signal);
  await clock.advance(100);
  const answers: boolean[] = [];
  const wait = (version: string) => {
    void informer.caughtUp({ namespace: 'n', name: 'a' }, version, 500).then((answer) => answers.push(answer));
  };
  wait('99999');
  server.write('a');
  wait(server.version());
  await clock.advance(10);
  expect(answers).toEqual([true]);
  server.write('a');
  server.remove('a');
  const gone = server.version();
  await clock.advance(10);
  wait(gone);
  await clock.advance(500);
  expect(answers).toEqual([true, true, false]);
  controller.abort();
});

test('a handler that throws affects neither the cache nor other handlers', async () => {
  const { clock, server, informers, informer, controller } = world(17, 0);
  informer.subscribe(() => {
    throw new Error('a bug');
  });
  const seen: string[] = [];
  informer.subscribe(({ object }) => seen.push(object.metadata.name));
  server.write('a');
  informers.start(controller.signal);
  await clock.advance(1_000);
  server.write('b');
  await clock.advance(1_000);
  expect(seen).toEqual(['a', 'b']);
  controller.abort();
});

test('reading an unwatched resource or declaring an informer after the start throws', () => {
  const { informers, controller } = world(19, 0);
  informers.start(controller.signal);
  expect(() =>
    informers.reader().get({ ...ConfigMap, kind: 'Secret', plural: 'secrets' }, { namespace: '', name: 'a' }),
  ).toThrow('Secret is not in the cache');
  expect(() => informers.informer({ ...ConfigMap, plural: 'secrets' })).toThrow('before the caches are started');
  controller.abort();
});
