import { type Cluster, connectKubeconfig, Namespace } from '@sluice/runtime';
import { afterAll, beforeAll, describe, expect, inject, test } from 'vitest';
import type { KindName } from './index.ts';
import { RELEASE } from './releases.ts';
import { appDeploymentRejections } from './testing/app-deployment-rejections.ts';
import { type DryRun, dryRun, rejection } from './testing/dry-run.ts';
import { maximalAppDeployment, maximalOrderBook, maximalSequenceCounter } from './testing/maximal-specs.ts';
import { orderBookRejections } from './testing/order-book-rejections.ts';
import { sequenceCounterRejections } from './testing/sequence-counter-rejections.ts';

const namespace = 'api-rejections';
const auth = { allowAnonymous: true };
const rejections = [...appDeploymentRejections, ...sequenceCounterRejections, ...orderBookRejections];

let cluster: Cluster;
let attempt: DryRun;
beforeAll(async () => {
  cluster = await connectKubeconfig({ path: inject('kubeconfig') });
  attempt = dryRun(cluster.client, namespace);
  await cluster.client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
});
afterAll(() => cluster.close());

test('there are at least 60 bad specs', () => {
  expect(rejections.length).toBeGreaterThanOrEqual(60);
});

describe.concurrent('the API server rejects with a helpful message', () => {
  test.for(rejections.map((entry, index) => ({ ...entry, name: entry.name ?? `rejected-${index}` })))(
    '$kind: $wrong',
    async ({ kind, name, spec, before, message }, { expect }) => {
      const call = before === undefined ? attempt.create(kind, name, spec) : attempt.update(kind, name, before, spec);
      expect(await rejection(call)).toContain(message);
    },
  );
});

test('an unknown field is rejected, not dropped', async () => {
  const call = attempt.create('SequenceCounter', 'typo', { replica: 3, auth });
  await expect(call).rejects.toThrow('unknown field "spec.replica"');
});

describe('the API server accepts', () => {
  test.for<[KindName, unknown]>([
    ['AppDeployment', maximalAppDeployment],
    ['SequenceCounter', maximalSequenceCounter],
    ['OrderBook', maximalOrderBook],
  ])('%s with every field at its limit, and keeps it as written', async ([kind, spec]) => {
    expect(await attempt.create(kind, 'maximal', spec)).toMatchObject({ spec });
  });

  const credentials = 'WorkloadIdentity';
  const azure = { storageAccount: 'shop', container: 'books' };
  const clientID = '00001111-aaaa-2222-bbbb-3333cccc4444';
  test.for([
    { azure: { ...azure, credentials: 'SASToken', endpoint: 'https://azurite:10000/shop' } },
    { azure: { ...azure, credentials, clientID, endpoint: 'https://shop.blob.core.usgovcloudapi.net' } },
    { gcs: { bucket: 'books', credentials, serviceAccountEmail: 'books@shop.iam.gserviceaccount.com' } },
    { gcs: { bucket: 'books', credentials, endpoint: 'https://storage.europe-west3.rep.googleapis.com' } },
  ])('backups and a standby with the target %j', async (target) => {
    const spec = {
      symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '1' }],
      auth,
      backup: { schedule: '0 * * * *', target },
      bootstrap: { recovery: { orderBookName: 'old', uid: 'uid', standby: true, target } },
    };
    expect(await attempt.create('OrderBook', 'cloud', spec)).toMatchObject({ spec });
  });

  test('the BlueGreen strategy, which cannot be combined with Canary', async () => {
    const strategy = { type: 'BlueGreen', blueGreen: { autoPromote: false, scaleDownDelaySeconds: 0 } };
    const spec = { version: '1', image: 'app', ports: [{ name: 'http', containerPort: 80 }], strategy };
    expect(await attempt.create('AppDeployment', 'blue', spec)).toMatchObject({ spec });
  });

  test('changes that keep the data: a larger volume, another symbol, another counter', async () => {
    const symbol = { name: 'BTC-EUR', tickSize: '0.01', lotSize: '1' };
    await attempt.update(
      'OrderBook',
      'growing',
      { symbols: [symbol], storage: { size: '1Gi' }, auth },
      { symbols: [symbol, { ...symbol, name: 'ETH-EUR' }], storage: { size: '1025Mi' }, auth },
    );
    await attempt.update(
      'SequenceCounter',
      'growing',
      { counters: [{ name: 'a' }], auth },
      { counters: [{ name: 'b' }, { name: 'a' }], auth },
    );
  });
});

describe('the API server applies defaults', () => {
  test('AppDeployment', async () => {
    const least = { version: '1.0.0', image: 'app:1.0.0', ports: [{ name: 'http', containerPort: 8080 }] };
    expect(await attempt.create('AppDeployment', 'least', least)).toMatchObject({
      spec: {
        ...least,
        replicas: 1,
        strategy: { type: 'Rolling', rolling: { maxSurge: '25%', maxUnavailable: 0 } },
        drain: { mode: 'Auto', quietSeconds: 3, deadlineSeconds: 300, maxDraining: 10 },
        disruption: { enabled: true, maxUnavailable: 1 },
        minReadySeconds: 0,
        progressDeadlineSeconds: 600,
        paused: false,
        revisionHistoryLimit: 5,
      },
    });
  });

  test('SequenceCounter', async () => {
    expect(await attempt.create('SequenceCounter', 'least', { auth })).toMatchObject({
      spec: {
        replicas: 3,
        ordering: 'Strict',
        version: RELEASE,
        store: { type: 'Lease' },
        counters: [{ name: 'default', start: 1, step: 1 }],
        leaseDurationSeconds: 3,
        outageBudgetSeconds: 600,
      },
    });
  });

  test('OrderBook', async () => {
    const least = { symbols: [{ name: 'A', tickSize: '1', lotSize: '1' }], auth };
    expect(await attempt.create('OrderBook', 'least', least)).toMatchObject({
      spec: {
        ...least,
        version: RELEASE,
        replicas: 1,
        journal: { fsync: 'EveryBatch' },
        storage: { size: '1Gi' },
        limits: {
          maxOrdersPerAccount: 10_000,
          ordersPerSecondPerAccount: 1000,
          maxOpenOrders: 250_000,
          maxPending: 10_000,
        },
        deletionPolicy: 'Retain',
      },
    });
  });
});
