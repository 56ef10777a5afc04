import { AppDeployment, OrderBook, SequenceCounter } from '@sluice/api';
import { backupKeys, backupName, bookRequestKeys, reportKeys, variables } from '@sluice/contract';
import { Event, keyOf, Pod, type Resource, rfc3339 } from '@sluice/runtime';
import { expect, onTestFinished, test } from 'vitest';
import { leaseName } from '../order-book/spec/names.ts';
import { backup } from '../order-book/testing/plans.ts';
import { type HealthStates, startCluster } from './health-states.ts';

const auth = { allowAnonymous: true };
const book = { symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }], auth };
const app = { version: 'v1', image: 'shop:v1', replicas: 2, ports: [{ name: 'http', containerPort: 8080 }] };

/** Creates a resource on a simulated cluster. `settle` resolves to its condition types that are then True. */
async function create(resource: Resource, spec: object) {
  const states: HealthStates = new Map();
  const cluster = await startCluster(states);
  onTestFinished(cluster.stop);
  const { edit, record } = await cluster.subject(resource, 'a', spec);
  const settle = async (change: object = {}): Promise<string[]> => {
    await edit(change);
    await record('now', 120);
    const conditions = states.get(`${resource.kind}: now`)?.status?.conditions ?? [];
    return conditions.filter(({ status }) => status === 'True').map(({ type }) => type);
  };
  const warnings = () => cluster.objects(Event).flatMap(({ type, reason }) => (type === 'Warning' ? [reason] : []));
  expect(await settle()).toContain('Ready');
  return { ...cluster, settle, warnings };
}

test.for([
  ['AppDeployment', AppDeployment, app, [{ version: 'v2', image: 'shop:v2' }, { replicas: 9 }], 'TooFewReady'],
  ['SequenceCounter', SequenceCounter, { auth }, [{ accessLog: true }, { replicas: 5 }], 'Progressing'],
  ['OrderBook', OrderBook, book, [{ accessLog: true }], 'Progressing'],
] as const)(
  '%s: startup and rollouts cause no warning, and lost pods cause one',
  async ([, resource, spec, changes, reason]) => {
    const { settle, warnings, objects, client } = await create(resource, spec);
    for (const change of changes) expect(await settle(change)).toContain('Ready');
    expect(warnings()).toEqual([]);
    for (const pod of objects(Pod))
      await client.delete(Pod, keyOf(pod), { preconditions: { uid: pod.metadata.uid ?? '' } });
    expect(await settle()).toContain('Ready');
    expect(warnings()).toEqual([reason]);
  },
);

test('a changed backup schedule, hibernation and waking cause no warning', async () => {
  const { settle, warnings, annotateLease, now, client } = await create(OrderBook, { ...book, backup });
  await annotateLease(backupName('a'), { [backupKeys.state]: 'ok', [backupKeys.backedUpAt]: rfc3339(now()) });
  expect(await settle()).toContain('BackedUp');
  expect(await settle({ backup: { schedule: '7 * * * *' } })).toContain('BackedUp');
  await annotateLease(leaseName('a'), { [reportKeys.activeAt]: rfc3339(now() - 3_600_000) });
  expect(await settle({ hibernation: { afterIdleSeconds: 600 } })).toContain('Hibernated');
  const annotate = (annotations: object) =>
    client.mergePatch(OrderBook, { namespace: 'shop', name: 'a' }, { metadata: { annotations } });
  await annotate({ [bookRequestKeys.wake]: rfc3339(now()) });
  expect(await settle()).toContain('Ready');
  await annotate({ [bookRequestKeys.hibernate]: 'true' });
  expect(await settle()).toContain('Hibernated');
  expect(warnings()).toEqual([]);
});

test.for([
  ['SequenceCounter', SequenceCounter, { auth }],
  ['OrderBook', OrderBook, book],
] as const)('%s: spec.accessLog replaces the pods only when it is true', async ([, resource, spec]) => {
  const { settle, objects } = await create(resource, spec);
  const uids = () => objects(Pod).map(({ metadata }) => metadata.uid);
  const original = uids();
  await settle({ accessLog: false });
  expect(uids()).toEqual(original);
  await settle({ accessLog: true });
  expect(objects(Pod)[0]?.spec?.containers[0]?.env).toContainEqual({ name: variables.accessLog, value: 'true' });
});

test.for([
  ['SequenceCounter', SequenceCounter, { auth }],
  ['OrderBook', OrderBook, book],
] as const)('%s: spec.tracing sets the OTEL variables of the pods', async ([, resource, spec]) => {
  const { settle, objects } = await create(resource, spec);
  const env = () => objects(Pod)[0]?.spec?.containers[0]?.env?.filter(({ name }) => name.startsWith('OTEL_'));
  expect(env()).toEqual([]);
  await settle({ tracing: { endpoint: 'http://collector:4318' } });
  expect(env()).toContainEqual({ name: 'OTEL_EXPORTER_OTLP_ENDPOINT', value: 'http://collector:4318' });
  expect(env()).toContainEqual({ name: 'OTEL_TRACES_SAMPLER_ARG', value: '0.01' });
});
