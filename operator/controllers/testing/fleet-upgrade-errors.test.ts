import { ERROR_RATE_RECORD } from '@sluice/contract';
import { expect, test } from 'vitest';
import { confineQuery } from '../app-deployment/rollout/confine-query.ts';
import type { Query } from '../fleet-upgrade/error-rates.ts';
import { fleetCluster } from './fleet-cluster.ts';

/** The requests per second of an application, and the share that fails. `version` is `before` for the past. */
type Behavior = (customer: string, version: string, name: string) => { rate?: number; failing?: number } | 'down';

/** Releases version 2.0.0 in two waves, the first of which is customer a. */
async function releaseWith(
  behavior: Behavior,
  spec: object = {},
  customers: Record<string, object> = { a: {}, b: {} },
) {
  const query: Query = async (namespace, text) => {
    expect(confineQuery(text, namespace)).toHaveProperty('query');
    const name = / name="(\w+)"/.exec(text)?.[1] ?? '';
    const version = text.includes('@') ? 'before' : (cluster.app(`${namespace}/${name}`).status?.version ?? '');
    const seen = behavior(namespace, version, name);
    if (seen === 'down') return { why: 'the request to Prometheus failed: ECONNREFUSED' };
    const { rate = 10, failing = 0 } = seen;
    return { number: text.includes(ERROR_RATE_RECORD) ? rate * failing : rate };
  };
  const cluster = await fleetCluster(customers, query);
  await cluster.merge('2.0.0');
  await cluster.release('2.0.0', { waves: [1, 100], ...spec }, 420_000);
  const state = () =>
    Object.fromEntries(cluster.statusOf('2.0.0')?.conditions?.map((one) => [one.type, one.reason]) ?? []);
  return { ...cluster, state };
}

const faultyVersion: Behavior = (_, version) => ({ failing: version === '2.0.0' ? 0.2 : 0 });

test('a Ready version that answers 500 is served only in the first wave, and is undone', async () => {
  const { state, started, running, statusOf } = await releaseWith(faultyVersion);
  expect(state()).toMatchObject({ Stalled: 'Halted', ErrorRateNormal: 'ErrorsIncreased' });
  expect(statusOf('2.0.0')?.failure?.message).toMatch(/^20.0% .* AppDeployment a\/api, .* 0.0% on other versions/);
  expect(started.filter((one) => one.endsWith('2.0.0'))).toEqual(['a 2.0.0']);
  expect(running()).toEqual({ a: '1.0.0', b: '1.0.0' });
});

const withWeb = { a: {}, 'a/web': {}, b: {}, 'b/web': {} };

test.for<[string, Behavior, string, Record<string, object>?]>([
  ['the only customer fails', faultyVersion, 'Halted', { a: {} }],
  [
    'a busy front end hides the errors of its back end',
    (customer, version, name) => (name === 'web' ? { rate: 5_000 } : faultyVersion(customer, version, name)),
    'Halted',
    withWeb,
  ],
  ['nothing fails', () => ({}), 'Complete'],
  [
    'one application has no requests on any version',
    (_, __, name) => ({ rate: name === 'web' ? 0 : 10 }),
    'Complete',
    withWeb,
  ],
  ['both versions have the same errors', () => ({ failing: 0.2 }), 'Complete'],
  [
    'an outage begins, and nobody is left to compare with',
    (_, version) => ({ failing: version === 'before' ? 0 : 0.2 }),
    'WaitingForMetrics',
  ],
  [
    'the first customer always had errors',
    (customer) => ({ failing: customer === 'a' ? 0.2 : 0 }),
    'WaitingForMetrics',
  ],
  ['a few requests fail', (...args) => ({ ...(faultyVersion(...args) as object), rate: 0.05 }), 'WaitingForMetrics'],
  ['the new version exports no metrics', (_, version) => ({ rate: version === '2.0.0' ? 0 : 10 }), 'WaitingForMetrics'],
  ['the recording rules are missing', () => ({ rate: 0 }), 'WaitingForMetrics'],
])('the result of a release when %s', async ([, behavior, result, customers]) => {
  expect((await releaseWith(behavior, {}, customers)).state().Ready).toBe(result);
});

test('a stopped Prometheus holds the wave until it returns', async () => {
  let isDown = true;
  const { state, clock, running } = await releaseWith(() => (isDown ? 'down' : {}));
  expect(state()).toMatchObject({ Ready: 'WaitingForMetrics', ErrorRateNormal: 'NoData' });
  expect(running()).toEqual({ a: '2.0.0', b: '1.0.0' });
  isDown = false;
  await clock.advance(300_000);
  expect(state()).toMatchObject({ Ready: 'Complete', ErrorRateNormal: 'NoIncrease' });
});

test('without Prometheus, or with consent, the status says that errors are not checked', async () => {
  const consented = await releaseWith(() => 'down', { allowUncheckedErrors: true });
  expect(consented.state()).toMatchObject({ Ready: 'Complete', ErrorRateNormal: 'NotChecked' });
  const { merge, release } = await fleetCluster({ a: {} });
  await merge('2.0.0');
  const message = 'Errors are not checked, because the operator has no --prometheus-url.';
  expect((await release('2.0.0'))?.conditions).toContainEqual(expect.objectContaining({ message }));
});
