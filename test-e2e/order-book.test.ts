import { OrderBook, RELEASE } from '@sluice/api';
import { type KubeObject, Lease, PersistentVolumeClaim, Pod, type Resource, StatefulSet } from '@sluice/runtime';
import { beforeAll, expect, test } from 'vitest';
import { OrderBookClient } from '../libraries/order-book-client/client.ts';
import { type AcknowledgedOrder, runOrderLoad } from '../test-harness/order-book-verification/load/run-order-load.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import { connectBinary } from '../workloads/order-book/api/binary/client.ts';
import { auth, bearer } from '../workloads/order-book/api/rest/testing/tokens.ts';
import { checkDense } from '../workloads/order-book/publishing/testing/consumer.ts';
import type { PublishedTrade } from '../workloads/order-book/publishing/trade-message.ts';
import { brokerSettings, createBrokerSecret, readMessages, startBroker } from './fixtures/broker.ts';
import {
  type Cluster,
  conditionOf,
  killContainer,
  portForward,
  useCluster,
  waitFor,
  withNamespace,
} from './fixtures/cluster.ts';

let cluster: Cluster;

beforeAll(async () => {
  cluster = await useCluster();
});

const btc = { name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' };
const eth = { name: 'ETH-EUR', tickSize: '0.01', lotSize: '0.001' };
const name = 'spot';

async function apply(namespace: string, spec: object): Promise<void> {
  const limits = { ordersPerSecondPerAccount: 100_000, maxOrdersPerAccount: 100_000 };
  const object: KubeObject & { spec: object } = {
    apiVersion: 'sluice.dev/v1alpha1',
    kind: 'OrderBook',
    metadata: { name, namespace },
    spec: { symbols: [btc], auth: { allowAnonymous: true }, storage: { size: '200Mi' }, limits, ...spec },
  };
  await cluster.client.apply(OrderBook, object, { fieldManager: 'e2e' });
}

async function condition(namespace: string, type: string) {
  return conditionOf(await cluster.client.get(OrderBook, { namespace, name }), type);
}

async function becomesReady(namespace: string): Promise<void> {
  await waitFor('the book is Ready', async () => (await condition(namespace, 'Ready'))?.status === 'True', 180_000);
}

async function remove(namespace: string): Promise<void> {
  const uid = (await cluster.client.get(OrderBook, { namespace, name }))?.metadata.uid ?? '';
  await cluster.client.delete(OrderBook, { namespace, name }, { preconditions: { uid } });
  await waitFor(
    'the book is gone',
    async () => (await cluster.client.get(OrderBook, { namespace, name })) === undefined,
  );
}

/**
 * Deletes the pod of the OrderBook's first member and waits until its replacement is ready. The OrderBook's Ready
 * condition cannot show that, because it may still describe the deleted pod.
 */
async function replacePod(namespace: string): Promise<void> {
  const pod = { namespace, name: `${name}-0` };
  const uid = (await cluster.client.get(Pod, pod))?.metadata.uid ?? '';
  await cluster.client.delete(Pod, pod, { preconditions: { uid } });
  await waitFor('another pod to be ready', async () => {
    const next = await cluster.client.get(Pod, pod);
    return next?.metadata.uid !== uid && next?.status?.containerStatuses?.[0]?.ready === true;
  });
}

/** Runs `body` with a local URL that is port-forwarded to the OrderBook's leader. */
async function withBook<T>(namespace: string, body: (url: string) => Promise<T>): Promise<T> {
  const tunnel = await waitFor('a tunnel to the leader', () => portForward(namespace, `svc/${name}-leader`, 8080));
  try {
    return await body(tunnel.url);
  } finally {
    tunnel.stop();
  }
}

/** Places orders and calls `disturb` once 500 are acknowledged. Resolves to all acknowledged orders. */
function underOrders(namespace: string, disturb: () => Promise<void>): Promise<AcknowledgedOrder[]> {
  return withBook(namespace, async (url) => {
    const acknowledged: AcknowledgedOrder[] = [];
    const stop = new AbortController();
    const orders = runOrderLoad({
      url,
      commands: 100_000,
      // The port forward breaks when the container exits, so abandon the requests that have no response by then.
      timeoutMs: 500,
      onAcknowledged: (order) => acknowledged.push(order),
      signal: stop.signal,
    });
    try {
      await waitFor('500 orders are acknowledged', async () => acknowledged.length >= 500);
      await disturb();
    } finally {
      stop.abort();
      await orders;
    }
    return acknowledged;
  });
}

async function get(url: string, account = 'default'): Promise<Record<string, unknown>> {
  const response = await fetch(url, { headers: { 'sluice-account': account } });
  return (await response.json()) as Record<string, unknown>;
}

const depth = (url: string) => get(`${url}/v1/depth?symbol=BTC-EUR&limit=5000`);

test('every acknowledged order survives kill -9 of the program and deletion of the pod', {
  tags: LONG_TAG,
}, async () => {
  await withNamespace(cluster, async (namespace) => {
    await apply(namespace, { deletionPolicy: 'Delete' });
    await becomesReady(namespace);
    const acknowledged = await underOrders(namespace, () => killContainer(cluster, namespace, `${name}-0`));
    await waitFor('the program runs again', async () => {
      const pod = await cluster.client.get(Pod, { namespace, name: `${name}-0` });
      const status = pod?.status?.containerStatuses?.[0];
      return status?.ready === true && status.restartCount > 0;
    });
    const before = await withBook(namespace, async (url) => {
      for (const { id, clientOrderId, account } of acknowledged) {
        expect(await get(`${url}/v1/orders/${id}`, account)).toMatchObject({ id, clientOrderId });
      }
      return depth(url);
    });
    expect(new Set(acknowledged.map(({ id }) => id)).size).toBe(acknowledged.length);

    await replacePod(namespace);
    await becomesReady(namespace);
    expect(await withBook(namespace, depth)).toEqual(before);

    const { status } = (await cluster.client.get(OrderBook, { namespace, name })) ?? {};
    expect(status).toMatchObject({ leader: 'spot-0', version: RELEASE, readyReplicas: 1 });
    expect(Number(status?.epoch)).toBeGreaterThanOrEqual(2);
    await remove(namespace);
    const kinds: readonly Resource[] = [Pod, StatefulSet, Lease, PersistentVolumeClaim];
    for (const kind of kinds) {
      await waitFor(
        `no ${kind.kind} is left`,
        async () => (await cluster.client.list(kind, { namespace })).items.length === 0,
      );
    }
  });
});

test('balances and API keys can be enabled, and keys are created and revoked without a restart', {
  tags: LONG_TAG,
}, async () => {
  await withNamespace(cluster, async (namespace) => {
    await apply(namespace, { auth, deletionPolicy: 'Delete' });
    await becomesReady(namespace);
    const rootSecret = `--from-literal=sluice.dev_api-key-secret=${crypto.randomUUID()}`;
    await cluster.kubectl('-n', namespace, 'create', 'secret', 'generic', 'keys', rootSecret);
    const balances = {
      assets: ['BTC', 'EUR'].map((asset) => ({ name: asset, decimals: 6 })),
      allowCancelOpenOrders: true,
    };
    await apply(namespace, { auth, deletionPolicy: 'Delete', balances, apiKeys: { secretName: 'keys' } });
    await becomesReady(namespace);
    const readPod = () => cluster.client.get(Pod, { namespace, name: `${name}-0` });
    const uid = (await readPod())?.metadata.uid;

    await withBook(namespace, async (addresses) => {
      const token = () => bearer({ sub: 'root', scope: 'order-book.admin' }).authorization?.split(' ')[1] ?? '';
      const admin = new OrderBookClient({ addresses, token, timeoutMs: 30_000 });
      const { id, secret = '' } = await admin.createApiKey({ account: 'alice' });
      const alice = new OrderBookClient({ addresses, apiKey: { id, secret }, recvWindowMs: 60_000 });
      const bid = { symbol: 'BTC-EUR', side: 'buy', price: '100', quantity: '1' } as const;
      await expect(alice.place(bid)).rejects.toMatchObject({ code: 'SLUICE_INSUFFICIENT_FUNDS' });
      await admin.deposit({ id: 'first', account: 'alice', asset: 'EUR', amount: '250' });
      await alice.place(bid);
      expect(await alice.balances()).toContainEqual({ asset: 'EUR', available: '150.000000', held: '100.000000' });
      await admin.revokeApiKey(id);
      await expect(alice.place(bid)).rejects.toMatchObject({ code: 'SLUICE_INVALID_API_KEY' });
    });
    expect(await readPod()).toMatchObject({ metadata: { uid }, status: { containerStatuses: [{ restartCount: 0 }] } });
  });
});

test('symbols can be added, unknown versions are rejected, and a retained volume restores the same book', {
  tags: LONG_TAG,
}, async () => {
  await withNamespace(cluster, async (namespace) => {
    await apply(namespace, {});
    await becomesReady(namespace);
    await apply(namespace, { version: '7.7.7' });
    await waitFor(
      'the version is rejected',
      async () => (await condition(namespace, 'Accepted'))?.reason === 'UnknownVersion',
    );
    await withBook(namespace, async (url) => {
      expect(await get(`${url}/v1/depth?symbol=ETH-EUR`)).toMatchObject({ code: 'SLUICE_UNKNOWN_SYMBOL' });
      const figures = await runOrderLoad({ url, commands: 300, connections: 4 });
      expect(figures.failed).toBe(0);
    });

    await apply(namespace, { symbols: [btc, eth] });
    await becomesReady(namespace);
    const before = await withBook(namespace, async (url) => {
      expect(await get(`${url}/v1/depth?symbol=ETH-EUR`)).toMatchObject({ symbol: 'ETH-EUR', bids: [] });
      return depth(url);
    });
    expect(before.bids).not.toEqual([]);

    await remove(namespace);
    await waitFor('no pod is left', async () => (await cluster.client.list(Pod, { namespace })).items.length === 0);
    expect((await cluster.client.list(PersistentVolumeClaim, { namespace })).items).toHaveLength(1);

    await apply(namespace, { symbols: [btc, eth], deletionPolicy: 'Delete' });
    await becomesReady(namespace);
    expect(await withBook(namespace, depth)).toEqual(before);
    await remove(namespace);
    await waitFor('the volume is gone', async () => {
      return (await cluster.client.list(PersistentVolumeClaim, { namespace })).items.length === 0;
    });
  });
});

const subject = 'trades.spot';

async function makeSecret(namespace: string): Promise<void> {
  await createBrokerSecret(cluster, namespace);
  // Updating a pod makes the kubelet refresh its Secret volumes immediately instead of within two minutes.
  await cluster.kubectl('annotate', 'pod', `${name}-0`, 'nats-0', '-n', namespace, 'e2e.sluice.dev/look=again');
}

/** Returns all trades stored in the broker, as a consumer would read them. */
async function publishedTrades(namespace: string): Promise<PublishedTrade[]> {
  return (await readMessages<{ trades: PublishedTrade[] }>(namespace, subject)).flatMap(({ trades }) => trades);
}

/** Checks that an account can log in on the Service's binary protocol port. */
async function binaryPortAnswers(namespace: string): Promise<void> {
  const tunnel = await portForward(namespace, `svc/${name}`, 8090);
  const port = Number(new URL(tunnel.url).port);
  const client = await connectBinary({
    port,
    credentials: { kind: 'account', text: 'alice' },
    onResults: () => undefined,
  });
  expect(client.welcome.symbols.map((symbol) => symbol.name)).toEqual(['BTC-EUR']);
  client.destroy();
  tunnel.stop();
}

test('each trade reaches the broker exactly once, despite a late Secret and a pod deletion', {
  tags: LONG_TAG,
}, async () => {
  await withNamespace(cluster, async (namespace) => {
    const publish = { ...brokerSettings, subject };
    await Promise.all([
      startBroker(cluster, namespace),
      apply(namespace, { publish, binary: {}, deletionPolicy: 'Delete' }).then(() => becomesReady(namespace)),
    ]);
    const publishing = async (reason: string): Promise<void> => {
      await waitFor(`Published is ${reason}`, async () => (await condition(namespace, 'Published'))?.reason === reason);
    };
    await publishing('SecretMissing');
    const acknowledged: AcknowledgedOrder[] = [];
    const load = (url: string) =>
      runOrderLoad({ url, commands: 500, onAcknowledged: (order) => acknowledged.push(order) });
    await withBook(namespace, load);
    await binaryPortAnswers(namespace);
    await makeSecret(namespace);
    await publishing('BrokerTakesTrades');

    acknowledged.push(...(await underOrders(namespace, () => replacePod(namespace))));
    await becomesReady(namespace);
    const last = await withBook(namespace, async (url) => {
      expect((await load(url)).failed).toBe(0);
      return waitFor('every trade to be published', async () => {
        const { publisher } = await get(`${url}/v1/status`);
        const { state, last, acknowledged } = publisher as Record<string, string>;
        return state === 'ok' && last === acknowledged ? last : undefined;
      });
    });
    const trades = await publishedTrades(namespace);
    checkDense(trades, 1, Number(last));
    const fills = acknowledged.flatMap((order) => order.fills);
    expect(fills.length).toBeGreaterThan(100);
    const told = new Map(trades.map(({ sequence, price, quantity }) => [sequence, { sequence, price, quantity }]));
    for (const { sequence, price, quantity } of fills)
      expect(told.get(sequence)).toEqual({ sequence, price, quantity });
    await publishing('BrokerTakesTrades');
    await remove(namespace);
  });
});
