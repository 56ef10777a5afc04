import { OrderBook, type OrderBookSpec } from '@sluice/api';
import { controllerOf, Pod, ReplicaSet, Service } from '@sluice/runtime';
import { expect } from 'vitest';
import { during } from '../../cli/screen/screen.ts';
import { onNode } from '../../hack/local/deploy/containers.ts';
import { startVelero, veleroProgram } from '../../test-harness/servers/velero.ts';
import { applyBook, leadershipTermOf, leaderWith } from '../fixtures/book.ts';
import { withClient } from '../fixtures/book-client.ts';
import { startBucket } from '../fixtures/bucket.ts';
import { conditionOf, waitFor, withNamespace } from '../fixtures/cluster.ts';
import { counterOf, isReady } from '../fixtures/counter.ts';
import { type Drill, drill } from '../fixtures/drill.ts';
import { finishNumberFlow, startNumberFlow } from '../fixtures/number-flow.ts';
import { waitForResponses } from '../fixtures/outage.ts';
import { kubectlSluice } from '../fixtures/plugin.ts';
import { finishRequestFlow, startRequestFlow } from '../fixtures/request-flow.ts';
import { progressIs, type SampleApp, sampleApps } from '../fixtures/sample-apps.ts';

// Follows docs/operations/cluster-backups.md with the real Velero.

const ORDERS = 40;
const small = { storage: { size: '500Mi' }, cpu: '50m' };

/** An order book, and its client's record of the acknowledged orders. Each order has its own price level. */
function bookOf({ client, kubectl, namespace }: Drill, name: string, replicas = 1) {
  const key = { namespace, name };
  const prices: string[] = [];
  const read = () => client.get(OrderBook, key);
  return {
    name,
    prices,
    read,
    apply: (spec: Partial<OrderBookSpec> = {}) => applyBook(client, key, { ...small, replicas, ...spec }),
    serves: () => waitFor(`${name} serves`, () => leaderWith(replicas, client, key)),
    trade: () =>
      withClient(namespace, name, async ({ place }) => {
        for (let count = 0; count < ORDERS; count++) {
          const price = `${100 + prices.length}.00`;
          expect(await place(price)).toMatch(/^\d+$/);
          prices.push(price);
        }
      }),
    /** Counts the orders of `record` that the order book does not have. */
    async lost(record = prices) {
      const depth = JSON.stringify(await withClient(namespace, name, (book) => book.depth()));
      return record.filter((price) => !depth.includes(`"${price}"`)).length;
    },
    /** Resolves to the message of the Ready condition once it has `reason`, and checks that no member has served. */
    async stopsWith(reason: string, restoredAtMs: number) {
      const message = await waitFor(`${name} reports ${reason}`, async () => {
        const ready = conditionOf(await read(), 'Ready');
        return ready?.reason === reason && ready.message;
      });
      expect.soft((await leadershipTermOf(client, key)).renewedAtMs >= restoredAtMs).toBe(false);
      expect.soft((await read())?.status?.readyReplicas).toBe(0);
      return message;
    },
    /** Runs the command of a message that sets `annotation`. */
    async follow(message: string, annotation: string) {
      const [, args = ''] = new RegExp(`kubectl ([\\w -]+ ${annotation}=\\S+ --overwrite)`).exec(message) ?? [];
      await kubectl(...args.split(' '));
    },
  };
}

/** Sets the reclaim policy of a claim's PersistentVolume to `Retain` until the drill ends, and returns the volume. */
async function retainVolume({ client, kubectl, namespace, cleanUp }: Drill, pod: string) {
  const name = await kubectl('-n', namespace, 'get', 'pvc', `data-${pod}`, '-o=jsonpath={.spec.volumeName}');
  const setPolicy = (policy: string) =>
    kubectl('patch', 'pv', name, '-p', JSON.stringify({ spec: { persistentVolumeReclaimPolicy: policy } }));
  await setPolicy('Retain');
  cleanUp.defer(async () => void (await setPolicy('Delete')));
  const path = await kubectl('get', 'pv', name, '-o=jsonpath={.spec.hostPath.path}');
  expect(path).toContain(name);
  return { name, path, node: (await client.get(Pod, { namespace, name: pod }))?.spec?.nodeName ?? '' };
}

drill(
  'after a Velero restore, no order is lost and no number is repeated without a stop',
  ['app-deployment', 'order-book', 'sequence-counter'],
  async (context) => {
    const { client, kubectl, images, screen, cleanUp, report } = context;
    const velero = await during(screen, `Velero ${veleroProgram.version}`, () => startVelero(kubectl, cleanUp));
    const bucket = await startBucket();
    cleanUp.defer(() => bucket.stop());
    const outcomeOf = async (resource: string) =>
      JSON.parse(await kubectl('-n', 'velero', 'get', resource, '-o=jsonpath={.status}'));

    // The client pods run in the drill's namespace, so that their records outlive the namespace that is restored.
    const clients = { namespace: context.namespace, image: images['node-app'] };
    await withNamespace(context, async (namespace) => {
      const shop = { ...context, namespace };
      const app = sampleApps(shop)[0] as SampleApp;
      const counter = counterOf(shop);
      // The books differ in what Velero can bring back of their volumes.
      const archived = bookOf(shop, 'archived');
      const retained = bookOf(shop, 'retained', 3);
      const snapshot = bookOf(shop, 'snapshot');
      const unused = bookOf(shop, 'unused');
      const books = [archived, retained, snapshot, unused];

      const numbers = await during(screen, 'resources and clients', async () => {
        await bucket.createSecret(kubectl, namespace);
        await app.apply({ version: '1.0.0', replicas: 2 });
        await archived.apply({ backup: { schedule: '0 * * * *', retentionDays: 30, verify: false, ...bucket.place } });
        for (const book of [retained, snapshot, unused]) await book.apply();
        const namespaceSelector = { matchLabels: { 'kubernetes.io/metadata.name': clients.namespace } };
        await counter.apply({ networkPolicy: { clients: [{ namespaceSelector }] } });
        await app.reaches('rolled out', progressIs('RolloutComplete'));
        for (const book of books) await book.serves();
        const pod = { name: 'numbers', cpu: '50m' };
        return startNumberFlow(client, kubectl, { ...clients, counter: `${counter.key.name}.${namespace}`, pod });
      });
      const volumes = await Promise.all([0, 1, 2].map((ordinal) => retainVolume(shop, `retained-${ordinal}`)));
      const copied = await retainVolume(shop, 'snapshot-0');

      await during(screen, 'load, backup and more load', async () => {
        await Promise.all([archived, retained, snapshot].map((book) => book.trade()));
        await waitForResponses(numbers, 500);
        await velero('backup', 'create', 'shop', '--include-namespaces', namespace, '--wait');
        expect(await outcomeOf('backups.velero.io/shop')).toMatchObject({ phase: 'Completed' });
        // kind has no CSI driver, so a copy of the directory stands in for a volume snapshot.
        await onNode(copied.node, `cp -a ${copied.path} ${copied.path}.snapshot`);
        await Promise.all(books.map((book) => book.trade()));
        await waitForResponses(numbers, 500);
        const last = String(await withClient(namespace, archived.name, ({ sequence }) => sequence()));
        await waitFor('the archive', async () => (await archived.read())?.status?.backup?.lastSequence === last);
      });
      // The warning on the installation page.
      expect.soft(await kubectl('-n', 'velero', 'get', 'backups', '-o=name')).toBe('');
      expect
        .soft(await kubectl('-n', 'velero', 'get', 'backups.velero.io', '-o=name'))
        .toContain('backup.velero.io/shop');

      await during(screen, 'delete the namespace', async () => {
        await kubectl('delete', 'namespace', namespace, '--timeout=900s');
        await onNode(copied.node, `rm -r ${copied.path} && mv ${copied.path}.snapshot ${copied.path}`);
        await kubectl('delete', 'pv', ...[...volumes, copied].map(({ name }) => name));
      });
      const restoredAtMs = Date.now();
      await during(screen, 'restore', async () => {
        await velero('restore', 'create', 'shop', '--from-backup', 'shop', '--wait');
        const description = await velero('restore', 'describe', 'shop');
        expect.soft(await outcomeOf('restores.velero.io/shop'), description).toMatchObject({
          phase: 'PartiallyFailed',
          errors: 1,
        });
        expect.soft(description).toMatch(/numbers-ledger.*only the operator/);
      });

      const numberTotals = await during(screen, 'advance the counter', async () => {
        const stopped = await counter.reaches(
          'stopped',
          (seen) => conditionOf(seen, 'LedgerRegressed')?.status === 'True',
        );
        screen.line(conditionOf(stopped, 'LedgerRegressed')?.message ?? '');
        expect.soft(conditionOf(stopped, 'LedgerRegressed')?.message).toContain('advance');
        const advance = ['counter', 'advance', counter.key.name, 'default=100000000', '--reason', 'Velero restore'];
        expect(await kubectlSluice(namespace, advance)).toMatchObject({ code: 0 });
        await counter.reaches('Ready', isReady);
        await waitForResponses(numbers, 500);
        return finishNumberFlow(numbers);
      });

      const requests = await during(screen, 'adopt and update the app', async () => {
        const { metadata } = await app.reaches('rolled out', progressIs('RolloutComplete'));
        const labelSelector = `app.kubernetes.io/instance=${app.name}`;
        const sets = await client.list(ReplicaSet, { namespace, labelSelector });
        const services = await client.list(Service, { namespace, labelSelector });
        expect.soft(sets.items.map((set) => set.metadata.labels?.['velero.io/restore-name'])).toEqual(['shop']);
        for (const child of [...sets.items, ...services.items])
          expect.soft(controllerOf(child)?.uid).toBe(metadata.uid);
        const urls = [`http://${app.name}.${namespace}:8080`];
        const flow = await startRequestFlow(client, kubectl, { ...clients, urls, isLight: true });
        await app.apply({ version: '1.1.0', replicas: 2 });
        await app.reaches('updated', progressIs('RolloutComplete'));
        return finishRequestFlow(flow);
      });

      const stops = await during(screen, 'the books stop', async () => ({
        archived: await archived.stopsWith('DataLost', restoredAtMs),
        retained: await retained.stopsWith('RestoreUnverified', restoredAtMs),
        snapshot: await snapshot.stopsWith('RestoreUnverified', restoredAtMs),
        unused: await unused.stopsWith('DataLost', restoredAtMs),
      }));
      for (const message of Object.values(stops)) screen.line(message);

      const lostOrders = await during(screen, 'follow the messages', async () => {
        const [, uid = ''] = /uid: ([\w-]+)\}/.exec(stops.archived) ?? [];
        const recovered = bookOf(shop, 'recovered');
        await recovered.apply({ bootstrap: { recovery: { orderBookName: archived.name, uid } } });
        await retained.follow(stops.retained, 'sluice.dev/confirm-restore');
        await snapshot.follow(stops.snapshot, 'sluice.dev/accept-data-loss');
        for (const book of [recovered, retained, snapshot]) await book.serves();
        return {
          archived: await recovered.lost(archived.prices),
          retained: await retained.lost(),
          snapshotBeforeBackup: await snapshot.lost(snapshot.prices.slice(0, ORDERS)),
          snapshotAccepted: await snapshot.lost(),
        };
      });
      expect.soft((await retained.read())?.status?.timeline).toBeUndefined();
      await retained.trade();

      await during(screen, 'restore only the OrderBook', async () => {
        await kubectl('-n', namespace, 'delete', 'ob', unused.name, '--cascade=foreground');
        await velero(
          'restore',
          'create',
          'books',
          '--from-backup',
          'shop',
          '--include-resources',
          'orderbooks',
          '--wait',
        );
        await unused.stopsWith('RestoreUnverified', restoredAtMs);
      });

      const orders = books.reduce((sum, { prices }) => sum + prices.length, 0);
      report({
        velero: veleroProgram.version,
        orders,
        lostOrders,
        ...numberTotals,
        requests: requests.requests,
        failedRequests: requests.failed,
      });
      expect(lostOrders).toEqual({ archived: 0, retained: 0, snapshotBeforeBackup: 0, snapshotAccepted: ORDERS });
      expect(numberTotals.duplicates).toBe(0);
      expect(requests).toMatchObject({ failed: 0, severed: 0 });
    });
  },
);
