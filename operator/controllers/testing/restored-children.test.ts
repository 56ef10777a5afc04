import { AppDeployment, OrderBook, SequenceCounter } from '@sluice/api';
import { controllerOf, keyOf, Lease, type Resource, RoleBinding, Service, StatefulSet } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { backUp, listChildren, restore } from './cluster-backup.ts';
import { type InMemoryOperator, inMemoryOperator } from './in-memory-operator.ts';

const original = { namespace: 'shop', name: 'a' };
const restored = { namespace: 'restored', name: 'a' };
const auth = { allowAnonymous: true, allowAnonymousExposure: true };
const expose = { host: 'a.example.com', ingressClassName: 'nginx' };
const book = {
  replicas: 3,
  symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
  auth,
  backup: { schedule: '0 * * * *', target: { volume: { claimName: 'backups' } } },
};
const app = { version: 'v1', image: 'shop:v1', replicas: 2, ports: [{ name: 'http', containerPort: 8080 }] };
const cases: readonly { kind: string; resource: Resource; spec: object }[] = [
  { kind: 'OrderBook', resource: OrderBook, spec: book },
  { kind: 'AppDeployment', resource: AppDeployment, spec: app },
  { kind: 'SequenceCounter', resource: SequenceCounter, spec: { auth, expose } },
];

/** The children of `namespace` that `resource` does not control, except for a ledger. */
async function unowned({ client, model }: InMemoryOperator, resource: Resource, namespace: string): Promise<string[]> {
  const uid = model.peek(resource, { namespace, name: 'a' })?.metadata.uid;
  return (await listChildren(client, namespace))
    .filter(({ object }) => controllerOf(object)?.uid !== uid && object.metadata.name !== 'a-ledger')
    .map(({ object }) => `${object.kind} ${object.metadata.name}`);
}

describe.each(cases)('a restored $kind', ({ resource, spec }) => {
  test.each(['before', 'after', 'among'] as const)(
    'adopts its own children when it is restored %s them',
    async (order) => {
      const operator = await inMemoryOperator();
      const { client, settle } = operator;
      await operator.create(resource, original, spec);
      const { primaries, children } = await backUp(client, 'shop');
      await operator.remove(resource, original);
      const position = { before: 0, after: children.length, among: children.length >> 1 }[order];
      for (const item of children.toSpliced(position, 0, ...primaries)) {
        await restore(client, 'restored', [item]);
        await settle();
      }
      expect(await unowned(operator, resource, 'restored')).toEqual([]);
      expect(await listChildren(client, 'restored')).toHaveLength(children.length);
      expect(operator.condition(resource, restored, 'Accepted')?.status).toBe('True');
      expect(operator.events('restored')).not.toContain('Warning NameTaken');
    },
  );

  test('adopts the children that --cascade=orphan left, but not while it is being deleted', async () => {
    const operator = await inMemoryOperator();
    await operator.create(resource, original, spec);
    const uids = async () => (await listChildren(operator.client, 'shop')).map(({ object }) => object.metadata.uid);
    const before = await uids();
    await operator.remove(resource, original, 'Orphan');
    expect(await uids()).toEqual(before);
    await operator.create(resource, original, spec);
    expect([await uids(), await unowned(operator, resource, 'shop')]).toEqual([before, []]);
    expect(operator.condition(resource, original, 'Accepted')?.status).toBe('True');
  });
});

test('a restored book is not planned before adoption: its StatefulSet and the reports in its Leases are unchanged', async () => {
  const operator = await inMemoryOperator();
  const { client, model } = operator;
  await operator.create(OrderBook, original, book);
  const report = { 'example.com/written-by-a-pod': '1' };
  await client.mergePatch(Lease, { ...original, name: 'a-1' }, { metadata: { annotations: report } });
  const { primaries, children } = await backUp(client, 'shop');
  const specs: unknown[] = [];
  model.onWrite(({ resource, key }) => {
    if (resource.kind === 'StatefulSet' && key.name === 'a') specs.push(model.peek(StatefulSet, restored)?.spec);
  });
  await restore(client, 'restored', [...children, ...primaries]);
  await operator.settle();
  expect(specs.length).toBeGreaterThan(1);
  const expected = JSON.stringify(model.peek(StatefulSet, original)?.spec);
  for (const spec of specs)
    expect(JSON.parse(JSON.stringify(spec).replaceAll('.restored.svc', '.shop.svc'))).toEqual(JSON.parse(expected));
  expect(model.peek(Lease, { ...restored, name: 'a-1' })?.metadata.annotations).toMatchObject(report);
  expect(operator.events('restored').filter((event) => event.endsWith('Adopted'))).toEqual(['Normal Adopted']);
});

test('a renamed copy of a child, an object with only the labels, and a child of another kind are not adopted', async () => {
  const operator = await inMemoryOperator();
  const { client, model } = operator;
  await operator.create(OrderBook, original, book);
  const { primaries, children } = await backUp(client, 'shop');
  const service = children.find(({ resource }) => resource === Service)?.object as Service;
  const { labels } = service.metadata;
  const foreign = [
    { name: 'a-nodeport' },
    { name: 'a-read', annotations: {} },
    { name: 'a', labels: { ...labels, 'app.kubernetes.io/name': 'sequence-counter' } },
  ].map((metadata) => ({ resource: Service, object: { ...service, metadata: { ...service.metadata, ...metadata } } }));
  await restore(client, 'restored', foreign);
  const before = model.objects(Service).filter(({ metadata }) => metadata.namespace === 'restored');
  await restore(client, 'restored', primaries);
  await operator.settle();
  expect(operator.condition(OrderBook, restored, 'Accepted')?.reason).toBe('NameTaken');
  expect(before.map((one) => model.peek(Service, keyOf(one)))).toEqual(before);
});

test('an adopted RoleBinding loses subjects that the operator did not declare', async () => {
  const operator = await inMemoryOperator();
  const { client, model } = operator;
  await operator.create(OrderBook, original, book);
  const { primaries, children } = await backUp(client, 'shop');
  await restore(client, 'restored', children);
  await client.mergePatch(RoleBinding, restored, { subjects: [{ kind: 'User', name: 'mallory' }] });
  await restore(client, 'restored', primaries);
  await operator.settle();
  expect(model.peek(RoleBinding, restored)?.subjects).toMatchObject([{ kind: 'ServiceAccount', name: 'a' }]);
});
