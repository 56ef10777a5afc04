import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { ProcessClock } from '../election/testing/lease-world.ts';
import { unlessAborted } from '../kube/deadline.ts';
import {
  type Cluster,
  ConfigMap,
  controllerReference,
  Event,
  KubeApiError,
  type KubeClient,
  type KubeObject,
  Lease,
  type Resource,
} from '../kube/index.ts';
import { createLogger } from '../telemetry/log.ts';
import { ApiServerModel, createModelCluster, type ModelWrite, seededRandom, VirtualClock } from '../testing/index.ts';
import { controller, type Reconcile } from './builder.ts';
import { executePlan } from './execute-plan.ts';
import { runManager } from './manager.ts';
import { done } from './result.ts';

const namespace = 'default';
const lease = { namespace, name: 'operator' };
const card = (name: string, data: Record<string, string>) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace },
  data,
});
const happened = { type: 'Normal', reason: 'Done', action: 'Finish', note: 'it is done' } as const;

/** Commits each apply `ms` after it was sent. As with a real API server, canceling the call does not prevent that. */
function withSlowApply(cluster: Cluster, clock: ProcessClock, ms: number): Cluster {
  const apply: KubeClient['apply'] = (resource, object, { signal, beforeSend, ...options }) => {
    beforeSend?.();
    const response = sleep(clock, ms).then(() => cluster.client.apply(resource, object, options));
    return signal === undefined ? response : unlessAborted(response, signal);
  };
  return { ...cluster, client: { ...cluster.client, apply } };
}

/** Creates an in-memory API server on virtual time, and a function that starts operator processes against it. */
function world() {
  const time = new VirtualClock();
  const random = seededRandom(1);
  const model = new ApiServerModel({ clock: time, random });
  const writes: ModelWrite[] = [];
  model.onWrite((write) => void writes.push(write));

  /** Starts a process whose one controller reconciles every ConfigMap whose name begins with `task`. */
  function start(user: string, reconcile: (clock: ProcessClock) => Reconcile, applyMs = 0) {
    const clock = new ProcessClock(time, 1, 0);
    const direct = createModelCluster(model, { userAgent: user, clock });
    const cluster = applyMs === 0 ? direct : withSlowApply(direct, clock, applyMs);
    const stop = new AbortController();
    const registry = new Registry();
    const work = reconcile(clock);
    const tasks = controller(ConfigMap).reconcile(async (key, ctx) =>
      key.name.startsWith('task') ? work(key, ctx) : done(),
    );
    const who = { identity: user, reportingController: 'example.org/test', leaderElection: lease };
    const parts = { cluster, controllers: [tasks], log: createLogger(user, 'silent'), registry };
    const ended = runManager({ ...parts, ...who, clock, random }, stop.signal);
    const rejected = async () =>
      (await registry.getSingleMetric('leader_election_fenced_writes_total')?.get())?.values[0]?.value;
    return { clock, stop, ended, rejected };
  }

  const person = createModelCluster(model, { userAgent: 'person' }).client;
  const apply = (object: KubeObject) => person.apply(ConfigMap, object, { fieldManager: 'person' });
  const written = (user: string) =>
    writes
      .filter((write) => write.user === user)
      .map(({ resource, key, verb }) => `${verb} ${resource.kind} ${key.name}`);
  return { time, model, writes, written, start, apply };
}

const sleep = (clock: ProcessClock, ms: number): Promise<void> => new Promise((resolve) => clock.setTimer(ms, resolve));

test('graceful shutdown stops new work, finishes running work, flushes events and releases the Lease, in that order', async () => {
  const { time, model, written, start, apply } = world();
  const begun: string[] = [];
  const { stop, ended, clock } = start('a', (clock) => async (key, ctx) => {
    const { name } = key;
    begun.push(name);
    const task = { ...card(name, {}), metadata: { ...key, uid: name } };
    ctx.event(task, happened);
    await sleep(clock, 1_000);
    await ctx.client.apply(ConfigMap, card(`child-of-${name}`, {}), { fieldManager: 'a' });
    // This repeated Event is aggregated into the first one, and is written later or at shutdown.
    ctx.event(task, happened);
    return done();
  });
  await time.advance(1_000);
  for (let i = 0; i < 6; i++) await apply(card(`task-${i}`, {}));
  await time.advance(500);
  expect(begun).toHaveLength(4);
  const before = written('a').length;
  stop.abort();
  await time.advance(5_000);
  await ended;
  expect(begun).toHaveLength(4);
  const after = written('a').slice(before);
  const kinds = after.map((write) => write.replace(/ \S+$/, ''));
  // The process keeps renewing the Lease while its running reconciles finish.
  const inOrder = kinds.filter((kind, i) => !kind.endsWith('Lease') || i === kinds.length - 1);
  expect(inOrder).toEqual([...Array(4).fill('apply ConfigMap'), ...Array(4).fill('patch Event'), 'update Lease']);
  expect(model.peek(Lease, lease)?.spec?.holderIdentity).toBe('');
  const count = written('a').length;
  await time.advance(3_600_000);
  expect(written('a')).toHaveLength(count);
  expect(clock.stopped).toBe(false);
});

const applyChild = (): Reconcile => async (_key, ctx) => {
  await ctx.client.apply(ConfigMap, card('child', {}), { fieldManager: 'a', signal: ctx.signal });
  return done();
};

test('a stopping leader releases the Lease only after the response to a write that it has sent', async () => {
  const { time, model, written, start, apply } = world();
  const { stop, ended } = start('a', applyChild, 4_000);
  await apply(card('task', {}));
  await time.advance(1_000);
  stop.abort();
  await time.advance(2_900);
  expect(model.peek(Lease, lease)?.spec?.holderIdentity).toBe('a');
  await time.advance(200);
  await ended;
  expect(written('a').slice(-2)).toEqual(['apply ConfigMap child', 'update Lease operator']);
  expect(model.peek(Lease, lease)?.spec?.holderIdentity).toBe('');
});

test('a write without a response delays shutdown by 5 s', async () => {
  const { time, model, start, apply } = world();
  const { stop, ended } = start('a', applyChild, 3_600_000);
  await apply(card('task', {}));
  await time.advance(1_000);
  stop.abort();
  await time.advance(4_900);
  expect(model.peek(Lease, lease)?.spec?.holderIdentity).toBe('a');
  await time.advance(200);
  await ended;
  expect(model.peek(Lease, lease)?.spec?.holderIdentity).toBe('');
});

test('a leader suspended in the middle of a plan writes nothing when it resumes, and its successor finishes the plan', async () => {
  const { time, model, writes, start, apply } = world();
  const work =
    (clock: ProcessClock): Reconcile =>
    async (key, ctx) => {
      const task = ctx.cache.get(ConfigMap, key);
      if (task === undefined) return done();
      for (const part of ['first', 'second']) {
        const { metadata, ...rest } = card(`${part}-of-${key.name}`, { epoch: String(ctx.epoch) });
        const object = { ...rest, metadata: { ...metadata, ownerReferences: [controllerReference(task)] } };
        const parts = [{ resource: ConfigMap, object }];
        await executePlan(ctx, ConfigMap, task, { apply: parts, delete: [], status: undefined, events: [happened] });
        await sleep(clock, 4_000);
      }
      return done();
    };
  const first = start('first', work);
  await time.advance(1_000);
  const second = start('second', work);
  await apply(card('task', {}));
  await time.advance(1_000);
  first.clock.stop();
  await time.advance(40_000);
  const takenOver = writes.length;
  expect(model.peek(ConfigMap, { namespace, name: 'second-of-task' })?.data).toEqual({ epoch: '2' });
  first.clock.resume();
  await time.advance(5_000);
  expect(writes.slice(takenOver).filter(({ user }) => user === 'first')).toEqual([]);
  expect(await first.rejected()).toBeGreaterThan(0);
  expect(model.objects(Event).length).toBeGreaterThan(0);
  first.stop.abort();
  second.stop.abort();
  await time.advance(5_000);
  await Promise.all([first.ended, second.ended]);
});

test('a status written by another client triggers a reconcile, and an own status write does not', async () => {
  interface Task extends KubeObject {
    status?: { finished: boolean };
  }
  const Task: Resource<Task> = { group: 'example.org', version: 'v1', kind: 'Task', plural: 'tasks', namespaced: true };
  const time = new VirtualClock();
  const random = seededRandom(1);
  const model = new ApiServerModel({ clock: time, random, resources: [Task] });
  const stop = new AbortController();
  let reconciles = 0;
  const tasks = controller(Task).reconcile(async (key, ctx) => {
    const task = ctx.cache.get(Task, key);
    reconciles++;
    if (task === undefined) return done();
    await executePlan(ctx, Task, task, { apply: [], delete: [], status: { finished: true }, events: [] });
    return done();
  });
  const cluster = createModelCluster(model, { userAgent: 'operator', fault: () => ({ answerDelayMs: 50 }) });
  const ended = runManager(
    {
      cluster,
      controllers: [tasks],
      log: createLogger('operator', 'silent'),
      registry: new Registry(),
      identity: 'operator',
      reportingController: 'example.org/test',
      clock: time,
      random,
    },
    stop.signal,
  );
  const key = { namespace, name: 'task' };
  const person = createModelCluster(model, { userAgent: 'person' }).client;
  await time.advance(1_000);
  await person.create(Task, { apiVersion: 'example.org/v1', kind: 'Task', metadata: key });
  // The watch delivers the controller's own status update before the response to that update arrives.
  await time.advance(10_000);
  expect([reconciles, model.peek(Task, key)?.status]).toEqual([1, { finished: true }]);
  await person.mergePatch(Task, key, { status: { finished: false } }, { subresource: 'status' });
  await time.advance(10_000);
  expect([reconciles, model.peek(Task, key)?.status]).toEqual([2, { finished: true }]);
  stop.abort();
  await time.advance(5_000);
  await ended;
});

test('a controller finds objects by the indexes that it declares', async () => {
  const time = new VirtualClock();
  const random = seededRandom(1);
  const model = new ApiServerModel({ clock: time, random });
  const stop = new AbortController();
  const found = new Map<string, readonly string[]>();
  const colours = controller(ConfigMap, { indexes: { colour: ({ data }) => Object.values(data ?? {}) } }).reconcile(
    async ({ name }, { cache }) => {
      found.set(
        name,
        cache.byIndex(ConfigMap, 'colour', 'red').map(({ metadata }) => metadata.name),
      );
      return done();
    },
  );
  const cluster = createModelCluster(model, { userAgent: 'operator' });
  const who = {
    identity: 'operator',
    reportingController: 'example.org/test',
    log: createLogger('operator', 'silent'),
  };
  const parts = { cluster, controllers: [colours], registry: new Registry(), clock: time, random };
  const ended = runManager({ ...parts, ...who }, stop.signal);
  const person = createModelCluster(model, { userAgent: 'person' }).client;
  await time.advance(1_000);
  for (const [name, colour] of [
    ['a', 'red'],
    ['b', 'blue'],
    ['c', 'red'],
  ] as const) {
    await person.create(ConfigMap, card(name, { colour }));
    await time.advance(1_000);
  }
  expect([...found]).toEqual([
    ['a', ['a']],
    ['b', ['a']],
    ['c', ['a', 'c']],
  ]);
  stop.abort();
  await time.advance(5_000);
  await ended;
});

test('primaries are reconciled again when an optional resource becomes available', async () => {
  const Route: Resource = { group: 'example.org', version: 'v1', kind: 'Route', plural: 'routes', namespaced: true };
  const time = new VirtualClock();
  const random = seededRandom(1);
  const model = new ApiServerModel({ clock: time, random, resources: [Route] });
  const stop = new AbortController();
  const seen: boolean[] = [];
  const apps = controller(ConfigMap)
    .owns(Route, { optional: true })
    .reconcile(async (_, { cache }) => {
      seen.push(cache.isServed(Route));
      return done();
    });
  const { transport, ...rest } = createModelCluster(model, { userAgent: 'operator' });
  let isInstalled = false;
  const refuse = ({ path }: { path: string }): void => {
    if (!isInstalled && path.includes('/routes')) throw new KubeApiError(404, 'NotFound', 'no such resource');
  };
  const cluster: Cluster = {
    ...rest,
    transport: {
      ...transport,
      request: async (call) => {
        refuse(call);
        return transport.request(call);
      },
      stream: (call) => {
        refuse(call);
        return transport.stream(call);
      },
    },
  };
  const who = { identity: 'operator', reportingController: 'example.org/test' };
  const parts = { cluster, controllers: [apps], registry: new Registry(), clock: time, random };
  const ended = runManager({ ...parts, ...who, log: createLogger('operator', 'silent') }, stop.signal);
  const person = createModelCluster(model, { userAgent: 'person' }).client;
  await time.advance(1_000);
  await person.create(ConfigMap, card('app', {}));
  await time.advance(120_000);
  expect(seen).toEqual([false]);
  isInstalled = true;
  await time.advance(60_000);
  expect(seen).toEqual([false, true]);
  stop.abort();
  await time.advance(5_000);
  await ended;
});
