import { randomBytes, randomUUID } from 'node:crypto';
import { OrderBook, SequenceCounter } from '@sluice/api';
import {
  ConfigMap,
  type Controller,
  eventually,
  type KubeObject,
  keyOf,
  Namespace,
  Pod,
  type Resource,
} from '@sluice/runtime';
import { expect, inject, onTestFinished, test } from 'vitest';
import { orderBookController } from '../../operator/controllers/order-book/controller.ts';
import { bookWith } from '../../operator/controllers/order-book/testing/plans.ts';
import { sequenceCounterController } from '../../operator/controllers/sequence-counter/controller.ts';
import { catalog } from '../../operator/controllers/testing/scenarios/catalog.ts';
import { startController } from '../../operator/controllers/testing/start-controller.ts';
import { startPostgres } from '../../test-harness/servers/postgres.ts';
import { startRedis } from '../../test-harness/servers/redis.ts';
import { LONG_TAG } from '../../test-harness/tier.ts';
import { Secret } from '../inventory/resources.ts';
import { currentCondition } from '../plugin/readiness.ts';
import { counterPods } from '../testing/counter-pods.ts';
import { runPodsLocally } from '../testing/local-pods.ts';
import { failed, succeeded } from '../testing/results.ts';
import { runPlugin } from '../testing/run-plugin.ts';
import { addTenantCommands } from './command.ts';

const patience = { limitMs: 60_000 };

/** Installs the tenant of the namespace `from`. `controller` reconciles the namespaces that start with `operated`. */
async function tenant(controller: Controller, operated: string) {
  const kubeconfig = inject('kubeconfig');
  const id = randomBytes(4).toString('hex');
  const [from, to] = [`tenant-from-${id}`, `tenant-to-${id}`];
  const { client, stop } = await startController(kubeconfig, new RegExp(`^${operated}.*-${id}$`), controller);
  onTestFinished(stop);
  const create = (resource: Resource, namespace: string, name: string, fields: object = {}) => {
    const apiVersion = resource.group === '' ? 'v1' : 'sluice.dev/v1alpha1';
    return client.create<KubeObject>(resource, {
      apiVersion,
      kind: resource.kind,
      metadata: { namespace, name },
      ...fields,
    });
  };
  await create(Namespace, '', from);
  await create(ConfigMap, from, 'branding');
  const copy = (command: string) =>
    runPlugin(
      [addTenantCommands],
      ['tenant', command, `from-${id}`, `to-${id}`, '--timeout=2m', '--kubeconfig', kubeconfig],
    );
  return { client, from, to, create, copy };
}

test.for([
  ['Strict', startRedis, { type: 'Redis', redis: { secretName: 'store' } }],
  ['Gapless', () => startPostgres(), { type: 'Postgres', postgres: { secretName: 'store' } }],
] as const)(
  'a moved %s counter continues in its external store',
  { tags: LONG_TAG, timeout: 600_000 },
  async ([ordering, start, store]) => {
    const server = await start();
    onTestFinished(() => server.stop());
    const url = store.type === 'Postgres' ? `postgres://sluice@${new URL(server.url).host}/postgres` : server.url;
    const { client, from, to, create, copy } = await tenant(sequenceCounterController({ catalog }), 'tenant');
    /** Installs the counter, and returns a function that requests a number with an idempotency key. */
    async function install(namespace: string) {
      const pods = runPodsLocally(client, namespace, counterPods(url));
      onTestFinished(() => pods.stop(), 180_000);
      const spec = { replicas: 1, ordering, store, auth: { allowAnonymous: true } };
      const key = keyOf(await create(SequenceCounter, namespace, 'counter', { spec }));
      await eventually('the counter uses its store', patience, async () => {
        const counter = (await client.get(SequenceCounter, key)) as SequenceCounter;
        if (currentCondition(counter, 'Ready')?.status === 'True' && counter.status?.store?.includes('/store'))
          return true;
        throw new Error(JSON.stringify(counter.status?.conditions));
      });
      return async (idempotencyKey: string = randomUUID()) => {
        const request = {
          method: 'POST',
          headers: ordering === 'Gapless' ? { 'idempotency-key': idempotencyKey } : {},
        };
        const response = await fetch(`${(await pods.get('counter-0')).url}/v1/next`, request);
        return response.json();
      };
    }
    const original = await install(from);
    expect([await original('first'), await original()]).toMatchObject([{ value: '1' }, { value: '2' }]);
    expect(await copy('move')).toEqual(succeeded('Install the tenant'));
    const moved = await install(to);
    expect(await moved()).toMatchObject({ value: '3' });
    // Only a Gapless counter keeps a record of each request.
    expect(await moved('first')).toMatchObject({ value: ordering === 'Gapless' ? '1' : '4' });
  },
);

// The test reports in place of the source's operator and of the init container.
test("a clone reads the original's bucket with borrowed Secrets, and keeps none of them", async () => {
  const { client, from, to, create, copy } = await tenant(orderBookController({ catalog }), 'tenant-to');
  for (const name of ['bucket', 'key', 'payments']) await create(Secret, from, name);
  const backup = {
    schedule: '0 * * * *',
    target: { s3: { bucket: 'books', secretName: 'bucket' } },
    encryption: { secretName: 'key' },
  };
  const book = await create(OrderBook, from, 'book', { spec: { ...bookWith({}).spec, backup } });
  const time = '2026-01-01T00:00:00Z';
  const range = {
    uid: book.metadata.uid,
    firstSequence: '1',
    lastSequence: '8',
    firstTime: time,
    lastTime: time,
    gaps: 0,
  };
  await client.mergePatch(
    OrderBook,
    keyOf(book),
    { status: { phase: 'Hibernated', backup: range } },
    { subresource: 'status' },
  );
  const secrets = async () => (await client.list(Secret, { namespace: to })).items.map(({ metadata }) => metadata.name);

  const cloning = copy('clone');
  const pod = await eventually('the first member', patience, () => client.get(Pod, { namespace: to, name: 'book-0' }));
  expect(await secrets()).toEqual(['bucket', 'key']);
  expect(
    Object.fromEntries(pod.spec?.initContainers?.[0]?.env?.map(({ name, value }) => [name, value]) ?? []),
  ).toMatchObject({
    SLUICE_BACKUP_TARGET: 's3://books/',
    SLUICE_BACKUP_NAMESPACE: from,
    SLUICE_BACKUP_UID: book.metadata.uid,
  });
  expect((await client.get(OrderBook, { namespace: to, name: 'book' }))?.spec.backup).toBeUndefined();
  const state = { terminated: { exitCode: 1, message: 'SLUICE_BACKUP_DAMAGED' } };
  const initContainerStatuses = [{ name: 'recover', ready: false, restartCount: 0, image: '', imageID: '', state }];
  await client.mergePatch(Pod, keyOf(pod), { status: { initContainerStatuses } }, { subresource: 'status' });
  expect(await cloning).toEqual(failed('SLUICE_BACKUP_DAMAGED'));
  expect(await secrets()).toEqual([]);
}, 180_000);
