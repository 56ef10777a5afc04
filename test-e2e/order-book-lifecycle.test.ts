import { execFileSync } from 'node:child_process';
import { OrderBook, type OrderBookSpec, SequenceCounter } from '@sluice/api';
import { PersistentVolumeClaim, Pod } from '@sluice/runtime';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { attempt } from '../hack/local/cluster/command.ts';
import { CONTEXT, clusterEnv } from '../hack/local/cluster/env.ts';
import { kubectlSluice } from '../hack/local/deploy/plugin.ts';
import { certificateFolder } from '../libraries/kit/testing/certificates.ts';
import { temporaryDirectory } from '../test-harness/stored-formats/testing/temporary-directory.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import type { EventBatch } from '../workloads/order-book/publishing/events/account-event.ts';
import { checkDense } from '../workloads/order-book/publishing/testing/consumer.ts';
import type { PublishedTrade } from '../workloads/order-book/publishing/trade-message.ts';
import { applyBook, leaderWith } from './fixtures/book.ts';
import { withClient } from './fixtures/book-client.ts';
import { brokerSettings, createBrokerSecret, readMessages, startBroker } from './fixtures/broker.ts';
import { startBucket } from './fixtures/bucket.ts';
import { type Cluster, conditionOf, useCluster, waitFor, withNamespace } from './fixtures/cluster.ts';
import { applyCounter } from './fixtures/counter.ts';
import { startRecordingClient } from './fixtures/recording-client.ts';

// Each operation runs under load, and is judged by the record of a client that never retries.

let cluster: Cluster;
beforeAll(async () => {
  cluster = await useCluster();
});

const options = { tags: LONG_TAG };
const storage = { size: '500Mi' };
const schedule = { schedule: '0 * * * *', retentionDays: 1, verify: true };
const get = (namespace: string, name: string) => cluster.client.get(OrderBook, { namespace, name });
const serving = (namespace: string, name: string, members: number) =>
  waitFor(`${name} to serve`, () => leaderWith(members, cluster.client, { namespace, name }), 300_000);
const reaches = (namespace: string, name: string, state: string) =>
  waitFor(`${name} to be ${state}`, async () => (await get(namespace, name))?.status?.state === state, 300_000);

async function restingPrices(namespace: string, name: string): Promise<Set<number>> {
  const { bids } = (await withClient(namespace, name, ({ depth }) => depth(5_000))) as { bids: string[][] };
  return new Set(bids.map(([price]) => Number(price)));
}

test('a restore in place gives exactly the orders up to its target, and reuses no order ID', options, () =>
  withNamespace(cluster, async (namespace) => {
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '500Mi' } } };
    const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { namespace, name: 'backups' }, spec };
    await cluster.client.create(PersistentVolumeClaim, claim);
    const backup = { ...schedule, target: { volume: { claimName: 'backups' } } };
    await applyBook(cluster.client, { namespace, name: 'spot' }, { replicas: 3, storage, backup });
    await serving(namespace, 'spot', 3);
    const range = () => waitFor('backups', async () => (await get(namespace, 'spot'))?.status?.backup);
    await range();
    const client = await startRecordingClient(cluster, namespace, { spot: '/v1/orders' });
    await client.more();
    const target = await waitFor('archived orders', async () => {
      const { lastSequence, firstSequence } = await range();
      return Number(lastSequence) > Number(firstSequence) + 10 && Number(lastSequence);
    });
    await client.more();
    const { uid: replaces } = await range();
    await kubectlSluice(namespace, 'backup', 'restore', 'spot', '--in-place', '--to-sequence', String(target));
    await client.more();
    // A GitOps tool applies the same request again.
    const request = `sluice.dev/restore=${JSON.stringify({ replaces, toSequence: String(target) })}`;
    await cluster.kubectl('-n', namespace, 'annotate', 'ob', 'spot', request);
    await client.more();
    const { results } = await client.finish();
    const safety = await cluster.kubectl('-n', namespace, 'get', 'backups', '--no-headers');
    const replacedAt = Number(/before-restore-\S+ +spot +Completed +(\d+)/.exec(safety)?.[1]);
    const kept = results.filter(([, id]) => Number(id) <= target || Number(id) > replacedAt);
    expect(kept.length).toBeLessThan(results.length);
    expect(await restingPrices(namespace, 'spot')).toEqual(new Set(kept.map(([price]) => price)));
    expect((await get(namespace, 'spot'))?.status).toMatchObject({ timeline: 2, state: 'Serving' });
    await waitFor('backups of the new timeline', async () => (await range()).uid === `${replaces}-2`);
  }),
);

test.for(['shared', 'separate'])(
  'a switchover, a restore in place and a switch back keep one writer and %s streams whole',
  { ...options, timeout: 1_500_000 },
  async (subjects) => {
    const bucket = await startBucket();
    onTestFinished(() => bucket.stop());
    await withNamespace(cluster, async (namespace) => {
      await bucket.createSecret(cluster.kubectl, namespace);
      await createBrokerSecret(cluster, namespace);
      await startBroker(cluster, namespace);
      const streamOf = (site: string) => (subjects === 'shared' ? 'spot' : site);
      const specOf = (site: string) =>
        ({
          replicas: 3,
          storage,
          backup: { ...schedule, ...bucket.place },
          balances: { assets: ['BTC', 'EUR'].map((name) => ({ name, decimals: 6 })) },
          publish: {
            ...brokerSettings,
            subject: `trades.${streamOf(site)}`,
            accountEvents: { subject: `events.${streamOf(site)}` },
          },
        }) as Partial<OrderBookSpec>;
      await applyBook(cluster.client, { namespace, name: 'east' }, specOf('east'));
      await serving(namespace, 'east', 3);
      // Every bid of the client trades with this one offer.
      await kubectlSluice(namespace, 'book', 'deposit', 'east', 'default', '100000000', 'EUR');
      await kubectlSluice(namespace, 'book', 'deposit', 'east', 'default', '100000', 'BTC');
      await withClient(namespace, 'east', ({ place }) => place('1', { side: 'sell', quantity: '100000' }));
      const backups = (name: string) => waitFor('backups', async () => (await get(namespace, name))?.status?.backup);
      const bootstrap = {
        recovery: { standby: true, orderBookName: 'east', uid: (await backups('east')).uid, ...bucket.place },
      };
      await applyBook(cluster.client, { namespace, name: 'west' }, { ...specOf('west'), bootstrap });
      const client = await startRecordingClient(cluster, namespace, { east: '/v1/orders', west: '/v1/orders' });
      async function switchOver(from: string, to: string) {
        await reaches(namespace, to, 'Healthy standby');
        await client.more();
        await kubectlSluice(namespace, 'book', 'demote', from);
        await kubectlSluice(namespace, 'book', 'promote', to);
        await serving(namespace, to, 3);
        await reaches(namespace, from, 'Healthy standby');
        await client.more();
      }

      await switchOver('east', 'west');
      const { uid, lastSequence } = await backups('west');
      const restore = ['backup', 'restore', 'west', '--in-place', '--to-sequence', lastSequence];
      expect(await kubectlSluice(namespace, ...restore, '--dry-run')).toContain('sluice.dev/restore');
      await kubectlSluice(namespace, ...restore);
      const isFollowing = async () => (await get(namespace, 'east'))?.status?.recovery?.uid === `${uid}-2`;
      await waitFor('the standby to follow the new timeline', isFollowing, 300_000);
      await switchOver('west', 'east');

      const { results } = await client.finish();
      // The client sends even prices to the east. In the order of their IDs, the sites must not interleave.
      const byId = results.toSorted(([, a], [, b]) => Number(a) - Number(b));
      const writers = byId.map(([price]) => (price % 2 === 0 ? 'east' : 'west'));
      expect(writers.filter((site, index) => site !== writers[index - 1])).toEqual(['east', 'west', 'east']);
      const streams = [...new Set(['east', 'west'].map(streamOf))];
      const read = async <T>(kind: string) =>
        (await Promise.all(streams.map((stream) => readMessages<T>(namespace, `${kind}.${stream}`)))).flat();
      const ids = byId.map(([, id]) => id);
      const trades = await waitFor('the last trade', async () => {
        const all = (await read<{ trades: PublishedTrade[] }>('trades')).flatMap((message) => message.trades);
        return (
          all.some(({ takerOrderId }) => takerOrderId === ids.at(-1)) &&
          all.toSorted((a, b) => Number(a.number) - Number(b.number))
        );
      });
      checkDense(trades, 1, trades.length);
      // A request that failed while its member stopped may have traded too.
      const takers = trades.map(({ takerOrderId }) => takerOrderId);
      expect(takers.filter((id) => ids.includes(id))).toEqual(ids);
      await waitFor('the fill of every acknowledged order in the account events', async () => {
        const fills = (await read<EventBatch>('events'))
          .flatMap(({ events }) => events)
          .filter(({ fill }) => fill !== undefined);
        return ids.every((id) => fills.filter(({ order }) => order.id === id).length === 1);
      });
      expect(conditionOf(await get(namespace, 'east'), 'Published')?.status).toBe('True');
    });
  },
);

test('a primary that returns with a new UID after a promotion accepts no order', options, async () => {
  const bucket = await startBucket();
  onTestFinished(() => bucket.stop());
  await withNamespace(cluster, async (namespace) => {
    const { client, kubectl } = cluster;
    await bucket.createSecret(kubectl, namespace);
    const spec = { storage, deletionPolicy: 'Retain', backup: { ...schedule, ...bucket.place } } as const;
    await applyBook(client, { namespace, name: 'east' }, spec);
    const uid = await waitFor('the first backup', async () => (await get(namespace, 'east'))?.status?.backup?.uid);
    const lease = () => kubectl('-n', namespace, 'get', 'lease', 'east-0', '-o', 'yaml');
    await waitFor('the member to know its history', async () => (await lease()).includes(`east/${uid}`));
    await kubectl('-n', namespace, 'delete', 'ob', 'east', '--cascade=foreground');
    const bootstrap = { recovery: { standby: true, orderBookName: 'east', uid, ...bucket.place } };
    await applyBook(client, { namespace, name: 'west' }, { storage, bootstrap });
    await reaches(namespace, 'west', 'StandbyUnconfirmed');
    await expect(kubectlSluice(namespace, 'book', 'promote', 'west')).rejects.toThrow('--force');
    await kubectlSluice(namespace, 'book', 'promote', 'west', '--force');
    const orders = await startRecordingClient(cluster, namespace, { east: '/v1/orders' });
    await applyBook(client, { namespace, name: 'east' }, spec);
    await reaches(namespace, 'east', 'Fenced');
    expect(await withClient(namespace, 'east', ({ place }) => place('1'))).toBe('SLUICE_FENCED');
    expect((await orders.finish()).results).toEqual([]);
  });
});

test('a change of the StorageClass loses no order and fails no request', options, () =>
  withNamespace(cluster, async (namespace) => {
    const { client } = cluster;
    const classes = '/apis/storage.k8s.io/v1/storageclasses';
    const local = { provisioner: 'rancher.io/local-path', volumeBindingMode: 'WaitForFirstConsumer' };
    await client.raw('POST', classes, { metadata: { name: namespace }, ...local });
    onTestFinished(async () => void (await client.raw('DELETE', `${classes}/${namespace}`)));
    await applyBook(client, { namespace, name: 'spot' }, { replicas: 3, storage });
    await serving(namespace, 'spot', 3);
    const orders = await startRecordingClient(cluster, namespace, { spot: '/v1/orders' });
    const changed = { size: '600Mi', storageClassName: namespace };
    await applyBook(client, { namespace, name: 'spot' }, { replicas: 3, storage: changed });
    await waitFor(
      'new volumes',
      async () => conditionOf(await get(namespace, 'spot'), 'VolumeSized')?.status === 'True',
      400_000,
    );
    await serving(namespace, 'spot', 3);
    const { failures, results } = await orders.finish();
    const claim = { spec: { storageClassName: namespace, resources: { requests: { storage: '600Mi' } } } };
    expect((await client.list(PersistentVolumeClaim, { namespace })).items).toMatchObject([claim, claim, claim]);
    expect(await restingPrices(namespace, 'spot')).toEqual(new Set(results.map(([price]) => price)));
    expect(failures).toEqual({});
  }),
);

test('replacing all pods of a three-member book and of a counter fails no request', options, () =>
  withNamespace(cluster, async (namespace) => {
    const { client } = cluster;
    const apply = async (round: string): Promise<void> => {
      const pod = { labels: { round } };
      // With the default request, a member gets less CPU beside other tests than 50 connections per second need.
      await applyBook(client, { namespace, name: 'spot' }, { replicas: 3, cpu: '250m', storage, pod });
      await applyCounter(client, { namespace, name: 'ids' }, { replicas: 3, pod });
      await serving(namespace, 'spot', 3);
      const ready = async () => conditionOf(await client.get(SequenceCounter, { namespace, name: 'ids' }), 'Ready');
      await waitFor('the counter', async () => (await ready())?.status === 'True');
      await waitFor(
        'all pods',
        async () => (await client.list(Pod, { namespace, labelSelector: `round=${round}` })).items.length === 6,
      );
    };
    await apply('first');
    const requests = await startRecordingClient(cluster, namespace, { spot: '/v1/orders' }, 20);
    const numbers = await startRecordingClient(cluster, namespace, { ids: '/v1/next' }, 20);
    await apply('second');
    await requests.more();
    expect([(await requests.finish()).failures, (await numbers.finish()).failures]).toEqual([{}, {}]);
  }),
);

test('an expired certificate reaches a condition, an event and the plugin, for a book and a counter', options, () =>
  withNamespace(cluster, async (namespace) => {
    const { client, kubectl } = cluster;
    const pairs = certificateFolder(await temporaryDirectory(new Map()));
    pairs.make('expired');
    const [cert, key] = [pairs.path('expired', 'tls.crt'), pairs.path('expired', 'tls.key')];
    execFileSync('openssl', ['x509', '-in', cert, '-signkey', key, '-days', '0', '-out', cert]);
    await kubectl('-n', namespace, 'create', 'secret', 'tls', 'expired', '--cert', cert, '--key', key);
    const tls = { secretName: 'expired' };
    await applyBook(client, { namespace, name: 'spot' }, { storage, tls });
    await applyCounter(client, { namespace, name: 'ids' }, { replicas: 1, tls });
    for (const resource of ['ob/spot', 'sequencecounter/ids']) {
      await kubectl('-n', namespace, 'wait', '--for=condition=Degraded', '--timeout=180s', resource);
      const { env } = await clusterEnv();
      const status = await attempt('./kubectl-sluice', ['status', resource, '--context', CONTEXT, '-n', namespace], {
        env,
      });
      expect(status).toMatchObject({
        code: 1,
        stdout: expect.stringMatching(/PersistentError.*certificate\s+in\s+use/s),
      });
    }
    const events = () =>
      kubectl('-n', namespace, 'get', 'events', '--field-selector=reason=PersistentError', '-o', 'name');
    await waitFor('both events', async () => (await events()).trim().split('\n').length === 2);
  }),
);
