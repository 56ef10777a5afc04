import { randomBytes } from 'node:crypto';
import { FleetUpgrade, SequenceCounter } from '@sluice/api';
import {
  connectKubeconfig,
  Event,
  type KubeClient,
  type KubeObject,
  Namespace,
  type ObjectKey,
  type Resource,
  StatefulSet,
} from '@sluice/runtime';
import { afterAll, beforeAll, expect, inject, onTestFinished, test, vi } from 'vitest';
import { sequenceCounterController } from '../sequence-counter/controller.ts';
import { operatorAccount } from '../testing/access/operator-account.ts';
import { restrictToNames } from '../testing/restrict-to-namespaces.ts';
import { type RunningController, startController } from '../testing/start-controller.ts';
import { fleetUpgradeController } from './controller.ts';

const namespace = `fleet-${randomBytes(4).toString('hex')}`;
const catalog = { orderBook: { '1.0.0': 'book:1' }, sequenceCounter: { '1.0.0': 'counter:1', '1.1.0': 'counter:2' } };
const pace = { kinds: ['SequenceCounter'], namespaces: [namespace] };
let running: RunningController;
let client: KubeClient;

beforeAll(async () => {
  const controllers = [
    restrictToNames(fleetUpgradeController({ catalog }), namespace),
    sequenceCounterController({ catalog, fleetUpgrades: true }),
  ];
  running = await startController(inject('kubeconfig'), new RegExp(`^(${namespace})?$`), ...controllers);
  ({ client } = running);
  await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
});
afterAll(() => running.stop());

async function create(resource: Resource, name: string, spec: object) {
  const metadata = { name, ...(resource.namespaced && { namespace }) };
  const object = { apiVersion: 'sluice.dev/v1alpha1', kind: resource.kind, metadata, spec };
  const { uid = '' } = (await client.create<KubeObject>(resource, object)).metadata;
  const key = { namespace: metadata.namespace ?? '', name };
  onTestFinished(async () => void (await client.delete(resource, key, { preconditions: { uid } })));
  return key;
}

test('with the permissions of the operator, a FleetUpgrade changes the image of its canary only', async () => {
  const spec = { version: '1.0.0', replicas: 1, auth: { allowAnonymous: true } };
  const keys = [await create(SequenceCounter, 'a', spec), await create(SequenceCounter, 'b', spec)];
  const images = async () =>
    (await client.list(StatefulSet, { namespace })).items.map((one) => one.spec?.template.spec?.containers[0]?.image);
  await expect.poll(images).toEqual(['counter:1', 'counter:1']);
  for (const key of keys) {
    await client.mergePatch(SequenceCounter, key, { spec: { channel: 'stable', upgrade: 'Fleet' } });
    await expect.poll(async () => (await client.get(SequenceCounter, key))?.status?.selectedVersion).toBe('1.0.0');
  }
  // The test control plane runs no pods, so no counter is ever ready.
  const upgrade = await create(FleetUpgrade, namespace, { ...pace, version: '1.1.0', includeUnready: true });
  await expect.poll(images).toEqual(['counter:2', 'counter:1']);
  expect((await client.get(FleetUpgrade, upgrade))?.status).toMatchObject({
    wave: 1,
    total: 2,
    active: [{ name: 'a' }],
  });
  const events = async () => (await client.list(Event, { namespace: 'default' })).items;
  const regarding = expect.objectContaining({ kind: 'FleetUpgrade', name: namespace });
  await expect.poll(events).toContainEqual(expect.objectContaining({ reason: 'WaveStarted', regarding }));
  await expect(client.mergePatch(FleetUpgrade, upgrade, { spec: { version: '1.0.0' } })).rejects.toThrow(
    'may not change: create another FleetUpgrade',
  );
});

test('a new counter avoids the version of a FleetUpgrade that halted and was deleted', async () => {
  const spec = { channel: 'stable', upgrade: 'Fleet', replicas: 1, auth: { allowAnonymous: true } };
  const statusOf = async (key: ObjectKey) => (await client.get(SequenceCounter, key))?.status;
  const upgrade = await create(FleetUpgrade, `${namespace}-halts`, { ...pace, version: '1.1.0', paused: true });
  const first = await create(SequenceCounter, 'first', spec);
  await expect.poll(async () => (await statusOf(first))?.selectedVersion).toBeDefined();
  const failure = { kind: 'SequenceCounter', ...first, message: 'Broken.', time: '2026-12-01T00:00:00Z' };
  const path = `/apis/sluice.dev/v1alpha1/fleetupgrades/${upgrade.name}/status`;
  await vi.waitFor(async () => {
    const live = await client.get(FleetUpgrade, upgrade);
    await client.raw('PUT', path, { ...live, status: { ...live?.status, failure } });
  });
  await expect.poll(async () => (await statusOf(first))?.haltedVersions).toMatchObject([{ version: '1.1.0' }]);
  await client.raw('DELETE', path.replace('/status', ''));
  const second = await create(SequenceCounter, 'second', spec);
  await expect
    .poll(() => statusOf(second))
    .toMatchObject({ selectedVersion: '1.0.0', haltedVersions: [{ version: '1.1.0' }] });
});

test('the operator may delete a FleetUpgrade only once it has completed', async () => {
  const account = await operatorAccount(inject('kubeconfig'));
  const operator = await connectKubeconfig({ path: account.kubeconfig });
  onTestFinished(() => {
    operator.close();
    account.close();
  });
  // The controller of this file does not reconcile this name.
  const key = await create(FleetUpgrade, `pruned-${namespace}`, { ...pace, version: '1.1.0' });
  const preconditions = { uid: (await client.get(FleetUpgrade, key))?.metadata.uid ?? '' };
  await expect(operator.client.delete(FleetUpgrade, key, { preconditions })).rejects.toThrow('has not completed');
  const status = { completionTime: '2026-12-01T00:00:00Z' };
  await client.mergePatch(FleetUpgrade, key, { status }, { subresource: 'status' });
  await operator.client.delete(FleetUpgrade, key, { preconditions });
  expect(await client.get(FleetUpgrade, key)).toBeUndefined();
});

test('the image and the applications of a FleetUpgrade may not change', async () => {
  const spec = { ...pace, kinds: ['AppDeployment'], version: 'latest', image: 'shop:2' };
  const upgrade = await create(FleetUpgrade, `${namespace}-image`, spec);
  await expect(client.mergePatch(FleetUpgrade, upgrade, { spec: { image: 'shop:3' } })).rejects.toThrow(
    'image may not change',
  );
  const applications = [{ name: 'api' }];
  await expect(client.mergePatch(FleetUpgrade, upgrade, { spec: { applications } })).rejects.toThrow(
    'applications may not change',
  );
});

test.for<[object, string]>([
  [{ version: '1.1.0+build' }, 'must be a version such as'],
  [{ waves: [50, 10, 100] }, 'must be in ascending order and end with 100'],
  [{ waves: [1, 10] }, 'must be in ascending order and end with 100'],
  [{ waves: [0, 100] }, 'greater than or equal to 1'],
  [{ namespaces: [] }, 'at least 1 items'],
  [{ kinds: ['Backup'] }, 'supported values: "OrderBook", "SequenceCounter", "AppDeployment"'],
  [{ kinds: ['AppDeployment'] }, 'and either applications or image require each other'],
  [{ image: 'shop:2' }, 'and either applications or image require each other'],
  [{ kinds: ['AppDeployment', 'OrderBook'], image: 'shop:2' }, 'and either applications or image require each other'],
  [{ kinds: ['AppDeployment'], image: 'shop:2', version: '2.' }, 'must end with a letter or digit'],
  [{ allowDowngrade: true }, 'allowDowngrade requires kinds: [AppDeployment]'],
  [{ applications: [{ name: 'api' }] }, 'and either applications or image require each other'],
  [{ kinds: ['AppDeployment'], applications: [{ name: 'api' }, { name: 'api' }] }, 'must name each application once'],
  [{ maxConcurrent: 101 }, 'less than or equal to 100'],
  [{ exclude: [{ name: 'spot' }] }, 'namespace: Required value'],
  [{ maintenance: { windows: [{ startTime: '24:00' }] } }, 'must be a time of day'],
])('the API server rejects %j', async ([change, message]) => {
  await expect(create(FleetUpgrade, 'invalid', { ...pace, version: '1.1.0', ...change })).rejects.toThrow(message);
});
