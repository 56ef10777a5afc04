import * as runtime from '@sluice/runtime';
import { createLogger } from '@sluice/runtime/telemetry';
import { ApiServerModel, createModelCluster, seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { Registry } from 'prom-client';
import { expect, onTestFinished, test } from 'vitest';
import { Guest, planCard } from './guests.ts';

const settings: runtime.PlanSettings = {
  fieldManager: 'example.org/guests',
  finalizer: 'example.org/guests',
  digestAnnotation: 'example.org/applied',
};

const key = { namespace: 'default', name: 'ann' };
const ann: Guest = { apiVersion: 'example.org/v1', kind: 'Guest', metadata: key, spec: { name: 'Ann' } };
const log = createLogger('test', 'silent');

function setUp() {
  const clock = new VirtualClock();
  const random = seededRandom(1);
  const model = new ApiServerModel({ clock, random, resources: [Guest] });
  const { client } = createModelCluster(model, { userAgent: 'user' });
  const registry = new Registry();
  const start = (controller: runtime.Controller): void => {
    const stop = new AbortController();
    const cluster = createModelCluster(model, { userAgent: 'operator' });
    const leaderElection = { namespace: 'default', name: 'guests' };
    const who = { identity: 'test', reportingController: 'example.org/guests', leaderElection };
    const parts = { cluster, controllers: [controller], clock, random, log, registry };
    const ended = runtime.runManager({ ...parts, ...who }, stop.signal);
    onTestFinished(async () => {
      stop.abort();
      await clock.advance(5_000);
      await ended;
    });
  };
  return { clock, model, client, registry, start };
}

const errors: unknown[] = [];
const options: runtime.ControllerOptions = { timeoutMs: 30_000 };
const watchOptions: runtime.WatchOptions<{ metadata: object }> = { predicate: () => true };
const guests = runtime
  .controller(Guest, options)
  .owns(runtime.ConfigMap, watchOptions)
  .reconcile(async (name, ctx) => {
    const guest = ctx.cache.get(Guest, name);
    if (guest === undefined) return runtime.done();
    await runtime.executePlan(ctx, Guest, guest, planCard(guest, 'Hello', []), settings).catch((error: unknown) => {
      errors.push(error);
      throw error;
    });
    return runtime.done();
  });

test('PlanSettings without adoptAnnotation use sluice.dev/adopt-by', async () => {
  const { clock, model, client, start } = setUp();
  await client.create(runtime.ConfigMap, { apiVersion: 'v1', kind: 'ConfigMap', metadata: key });
  await client.create(Guest, ann);
  start(guests);
  await clock.advance(10_000);
  expect(model.peek(runtime.ConfigMap, key)?.data).toBeUndefined();
  expect(String(errors.at(-1))).toContain('sluice.dev/adopt-by: Guest/ann');
  await client.mergePatch(runtime.ConfigMap, key, {
    metadata: { annotations: { 'sluice.dev/adopt-by': 'Guest/ann' } },
  });
  await clock.advance(60_000);
  expect(model.peek(runtime.ConfigMap, key)?.data).toEqual({ card: 'Hello, Ann!' });
});

test('a fenced write is counted', async () => {
  const { clock, client, registry, start } = setUp();
  const contexts: runtime.ReconcileContext[] = [];
  start(
    runtime.controller(Guest).reconcile(async (_, ctx) => {
      contexts.push(ctx);
      return runtime.done();
    }),
  );
  await client.create(Guest, ann);
  await clock.advance(10_000);
  const lease = { namespace: 'default', name: 'guests' };
  await client.mergePatch(runtime.Lease, lease, { spec: { holderIdentity: 'other', leaseDurationSeconds: 3_600 } });
  await clock.advance(30_000);
  const write = contexts[0]?.client.create(runtime.ConfigMap, { apiVersion: 'v1', kind: 'ConfigMap', metadata: key });
  await expect(write).rejects.toThrow();
  const metrics = await registry.metrics();
  expect(metrics).toContain('leader_election_fenced_writes_total{name="guests"} 1');
});
