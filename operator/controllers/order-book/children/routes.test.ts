import { OrderBook, PREVIOUS_RELEASE, RELEASE, SequenceCounter } from '@sluice/api';
import { Ingress, keyOf, StatefulSet } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { inMemoryOperator } from '../../testing/in-memory-operator.ts';
import { type Recording, readRecordings, upgradeOperator } from '../../testing/previous-release/installation.ts';

const key = { namespace: 'shop', name: 'spot' };
const auth = { allowAnonymous: true, allowAnonymousExposure: true };
const spec = { auth, symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }] };
const expose = { host: 'spot.example.com', ingressClassName: 'nginx' };

test('spec.expose adds and removes an Ingress to the main Service, and replaces no pod', async () => {
  const { model, client, settle, create, condition } = await inMemoryOperator();
  await create(OrderBook, key, spec);
  const template = model.peek(StatefulSet, key)?.spec?.template;
  await client.mergePatch(OrderBook, key, { spec: { expose } });
  await settle();
  expect(model.peek(Ingress, key)?.spec?.rules).toMatchObject([
    {
      host: expose.host,
      http: { paths: [{ path: '/', backend: { service: { name: 'spot', port: { number: 8080 } } } }] },
    },
  ]);
  expect(model.peek(OrderBook, key)?.status?.exposed).toMatchObject({ host: expose.host });
  expect(condition(OrderBook, key, 'Exposed')?.reason).toBe('WaitingForAddress');
  expect(model.peek(StatefulSet, key)?.spec?.template).toEqual(template);

  await client.mergePatch(OrderBook, key, { spec: { expose: null } });
  await settle();
  expect(model.objects(Ingress)).toEqual([]);
  expect(condition(OrderBook, key, 'Exposed')).toBeUndefined();
});

test.for([{ expose }, { service: { type: 'LoadBalancer' } }])(
  'anonymous access with %j needs consent from the upgrade on, and the running pods stay until then',
  async (exposure) => {
    const recording = readRecordings().find(({ resource }) => resource.kind === OrderBook.kind) as Recording;
    const resource = { ...recording.resource, spec: { ...recording.resource.spec, ...exposure } };
    const { client, model, reconcile } = await upgradeOperator({ ...recording, resource } as Recording);
    const stateAfter = async (change: object) => {
      await client.mergePatch(OrderBook, keyOf(resource), { spec: change });
      await reconcile();
      const { conditions } = model.peek(OrderBook, keyOf(resource))?.status ?? {};
      const image = model.peek(StatefulSet, keyOf(resource))?.spec?.template.spec?.containers[0]?.image;
      return [conditions?.find(({ type }) => type === 'Accepted')?.reason, image];
    };
    expect(await stateAfter({})).toEqual(['Valid', `order-book:${PREVIOUS_RELEASE}`]);
    expect(await stateAfter({ version: RELEASE })).toEqual([
      'AuthenticationRequired',
      `order-book:${PREVIOUS_RELEASE}`,
    ]);
    expect(await stateAfter({ auth })).toEqual(['Valid', `order-book:${RELEASE}`]);
  },
);

test.for([
  ['an order book', OrderBook, spec, SequenceCounter, { auth }],
  ['a counter', SequenceCounter, { auth }, OrderBook, spec],
] as const)('the host of %s is not given to another namespace', async ([, owner, ownerSpec, other, otherSpec]) => {
  const { model, create, condition } = await inMemoryOperator();
  const otherKey = { namespace: 'restored', name: 'other' };
  await create(owner, key, { ...ownerSpec, expose });
  await create(other, otherKey, { ...otherSpec, expose });
  expect(condition(other, otherKey, 'Exposed')?.reason).toBe('HostTaken');
  expect(model.objects(Ingress).map(({ metadata }) => metadata.namespace)).toEqual(['shop']);
});
