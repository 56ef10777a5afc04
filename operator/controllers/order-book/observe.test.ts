import { OrderBook } from '@sluice/api';
import { KubeApiError, type KubeClient, PersistentVolumeClaim } from '@sluice/runtime';
import { ApiServerModel, createModelCluster, seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { cacheOf, contextOn } from '../testing/late-cache.ts';
import { definitions } from '../testing/scenarios/definitions.ts';
import { observe, StorageClass } from './observe.ts';
import { bookLabels } from './spec/names.ts';

const key = { namespace: 'shop', name: 'a' };

test.each([
  [403, ['fast']],
  [404, []],
])('when reading the StorageClass returns %i, the expandable classes are %j', async (status, growing) => {
  const clock = new VirtualClock();
  const model = new ApiServerModel({ clock, random: seededRandom(1), crds: definitions, namespaces: ['shop'] });
  const { client } = createModelCluster(model, { userAgent: 'user' });
  await client.create(OrderBook, {
    apiVersion: 'sluice.dev/v1alpha1',
    kind: 'OrderBook',
    metadata: { ...key },
    spec: {
      symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
      auth: { allowAnonymous: true },
      storage: { size: '2Gi' },
    },
  } as unknown as OrderBook);
  await client.create(PersistentVolumeClaim, {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { ...key, name: 'data-a-0', labels: bookLabels('a') },
    spec: { storageClassName: 'fast', resources: { requests: { storage: '1Gi' } } },
  });
  // Without cluster-wide permissions the operator cannot read the StorageClass, so the API server decides whether the
  // volume can be expanded.
  const get: KubeClient['get'] = (resource, ...rest) => {
    if (resource.plural !== StorageClass.plural) return client.get(resource, ...rest);
    return status === 404 ? Promise.resolve(undefined) : Promise.reject(new KubeApiError(status, 'Forbidden', 'no'));
  };
  const cache = cacheOf(model, [OrderBook, PersistentVolumeClaim]);
  const book = model.peek(OrderBook, key) as OrderBook;
  const observed = await observe(contextOn({ ...client, get }, cache, clock.now()), book, {}, 0);
  expect([...observed.expandableClasses]).toEqual(growing);
});
