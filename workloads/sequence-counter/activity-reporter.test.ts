import { activityKeys } from '@sluice/contract';
import { Lease } from '@sluice/runtime/kube';
import { createLogger } from '@sluice/runtime/telemetry';
import { ApiServerModel, createModelCluster, seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { startActivityReporter } from './activity-reporter.ts';

const HOUR_MS = 3_600_000;
const key = { namespace: 'shop', name: 'ids-0' };

async function replica() {
  const clock = new VirtualClock(Date.UTC(2026, 0, 1));
  const model = new ApiServerModel({ clock, random: seededRandom(1), crds: [], namespaces: [key.namespace] });
  const { client } = createModelCluster(model, { userAgent: 'replica' });
  const metadata = { ...key, annotations: { other: 'kept' } };
  await client.create(Lease, { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata });
  const state = { issued: 0, writes: 0, isCutOff: false };
  const replace: typeof client.replace = (...args) => {
    if (state.isCutOff) return Promise.reject(new Error('no route'));
    state.writes++;
    return client.replace(...args);
  };
  const start = () => {
    state.issued = 0;
    return startActivityReporter({
      client: { get: (...args) => client.get(...args), replace },
      clock,
      log: createLogger('test', 'silent'),
      namespace: key.namespace,
      pod: key.name,
      issued: async () => state.issued,
    });
  };
  const annotations = () => model.peek(Lease, key)?.metadata.annotations ?? {};
  const now = (): string => new Date(clock.now()).toISOString();
  return { clock, state, start, annotations, now };
}

test.for([0, 1])('a replica that issues %i numbers per minute writes once per hour', async (perMinute) => {
  const { clock, state, start, annotations } = await replica();
  start();
  await clock.advance(10_000);
  state.issued += perMinute;
  await clock.advance(10_000);
  expect(state.writes).toBe(1 + perMinute);
  for (let minute = 0; minute < 5 * 60; minute++) {
    state.issued += perMinute;
    await clock.advance(60_000);
  }
  expect(state.writes).toBe(6 + perMinute);
  expect([activityKeys.last in annotations(), annotations().other]).toEqual([perMinute > 0, 'kept']);
});

test('a number that is issued just before a restart is reported, and the restart changes nothing', async () => {
  const { clock, state, start, annotations, now } = await replica();
  const [since, first] = [now(), start()];
  await clock.advance(HOUR_MS / 2);
  state.issued++;
  const last = now();
  await first.run();
  await clock.advance(HOUR_MS / 2);
  start();
  await clock.advance(0);
  expect(annotations()).toMatchObject({
    [activityKeys.since]: since,
    [activityKeys.last]: last,
    [activityKeys.reported]: now(),
  });
});

test('the observation starts again after a gap in the reports', async () => {
  const { clock, start, annotations, now } = await replica();
  await start().run();
  await clock.advance(2 * HOUR_MS);
  start();
  await clock.advance(0);
  expect(annotations()[activityKeys.since]).toBe(now());
});

test('a number that is issued during an API server outage is reported afterward', async () => {
  const { clock, state, start, annotations, now } = await replica();
  const since = now();
  start();
  await clock.advance(0);
  Object.assign(state, { isCutOff: true, issued: 1 });
  await clock.advance(5_000);
  const last = now();
  await clock.advance(5 * HOUR_MS);
  state.isCutOff = false;
  await clock.advance(60_000);
  expect(annotations()).toMatchObject({ [activityKeys.since]: since, [activityKeys.last]: last });
});
