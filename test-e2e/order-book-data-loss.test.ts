import { OrderBook, type OrderBookSpec } from '@sluice/api';
import { PersistentVolumeClaim, Pod } from '@sluice/runtime';
import { beforeAll, expect, test } from 'vitest';
import { LONG_TAG } from '../test-harness/tier.ts';
import { applyBook, leaderWith } from './fixtures/book.ts';
import { withClient } from './fixtures/book-client.ts';
import { type Cluster, conditionOf, useCluster, waitFor, withNamespace } from './fixtures/cluster.ts';

// Tests OrderBooks that lose volumes, and the recovery steps that their status conditions recommend.

let cluster: Cluster;
beforeAll(async () => {
  cluster = await useCluster();
});

const storage = { size: '500Mi' };

function hasMembers(namespace: string, members: number, name = 'spot'): Promise<string> {
  return waitFor(
    `${members} members of ${name}`,
    () => leaderWith(members, cluster.client, { namespace, name }),
    300_000,
  );
}

/** Creates the OrderBook `spot` and places five orders. Resolves to the market depth once the status reflects them. */
async function startWithOrders(namespace: string, spec: Partial<OrderBookSpec>): Promise<unknown> {
  await applyBook(cluster.client, { namespace, name: 'spot' }, { storage, ...spec });
  await hasMembers(namespace, spec.replicas ?? 1);
  return withClient(namespace, 'spot', async ({ place, depth, sequence }) => {
    for (let price = 100; price < 105; price++) await place(`${price}.00`);
    const last = String(await sequence());
    await waitFor(
      'the status to count the orders',
      async () => (await cluster.client.get(OrderBook, { namespace, name: 'spot' }))?.status?.sequence === last,
    );
    return depth();
  });
}

async function deleteVolumes(namespace: string, ...pods: string[]): Promise<void> {
  const objects = [...pods.map((pod) => `pvc/data-${pod}`), ...pods.map((pod) => `pod/${pod}`)];
  await cluster.kubectl('-n', namespace, 'delete', ...objects, '--wait=false');
}

/** Resolves to the message of the Ready condition, once it has `reason`. */
function stopsWith(namespace: string, reason: string, text = 'kubectl'): Promise<string> {
  const read = async () => {
    const ready = conditionOf(await cluster.client.get(OrderBook, { namespace, name: 'spot' }), 'Ready');
    return ready?.reason === reason && ready.message.includes(text) && ready.message;
  };
  return waitFor(reason, read, 300_000);
}

/** Runs the command with which `message` ends. */
async function runCommandIn(message: string): Promise<void> {
  await cluster.kubectl(...message.slice(message.lastIndexOf('kubectl ')).split(' ').slice(1));
}

test('a one-member book whose volume is deleted stops, and starts over only when the loss is accepted', async () => {
  await withNamespace(cluster, async (namespace) => {
    await startWithOrders(namespace, {});
    await deleteVolumes(namespace, 'spot-0');
    const message = await stopsWith(namespace, 'DataLost');
    expect(message).toContain('data-spot-0 is empty');
    const pod = await cluster.client.get(Pod, { namespace, name: 'spot-0' });
    expect(pod?.status?.containerStatuses?.[0]?.ready).toBe(false);
    await runCommandIn(message);
    await hasMembers(namespace, 1);
    expect(await withClient(namespace, 'spot', ({ depth }) => depth())).toEqual({ bids: [], asks: [] });
    expect(Number(await withClient(namespace, 'spot', ({ place }) => place('99.00')))).toBeGreaterThan(1e10);
    expect((await cluster.client.get(OrderBook, { namespace, name: 'spot' }))?.status?.timeline).toBe(2);
    const warnings = () => cluster.kubectl('-n', namespace, 'get', 'events', '--field-selector=type=Warning');
    await expect.poll(warnings, { interval: 2_000 }).toContain('DataLost');
  });
});

test('three members that lose two volumes report QuorumLost, and recover every order from the survivor', {
  tags: LONG_TAG,
}, async () => {
  await withNamespace(cluster, async (namespace) => {
    const depth = await startWithOrders(namespace, { replicas: 3 });
    await deleteVolumes(namespace, 'spot-0', 'spot-2');
    const message = await stopsWith(namespace, 'QuorumLost');
    expect(message).toContain('To continue from spot-1');
    await runCommandIn(message);
    await hasMembers(namespace, 3);
    expect(await withClient(namespace, 'spot', (client) => client.depth())).toEqual(depth);
    expect(Number(await withClient(namespace, 'spot', ({ place }) => place('99.00')))).toBeGreaterThan(1e10);
  });
});

test('a book with backups on a ReadWriteOnce volume loses its data, and is restored under a memory quota', {
  tags: LONG_TAG,
}, async () => {
  await withNamespace(cluster, async (namespace) => {
    const { client, kubectl } = cluster;
    await kubectl('-n', namespace, 'create', 'quota', 'memory', '--hard=requests.memory=4Gi,limits.memory=8Gi');
    await client.create(PersistentVolumeClaim, {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace, name: 'backups' },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '100Mi' } } },
    });
    const backup = {
      schedule: '0 * * * *',
      target: { volume: { claimName: 'backups' } },
      retentionDays: 30,
      verify: true,
    };
    const depth = await startWithOrders(namespace, { backup });
    const range = await waitFor('the orders to be restorable', async () => {
      const { status } = (await client.get(OrderBook, { namespace, name: 'spot' })) ?? {};
      return status?.backup?.lastSequence === status?.sequence && status?.backup;
    });
    await deleteVolumes(namespace, 'spot-0');
    const message = await stopsWith(namespace, 'DataLost');
    expect(message).toContain(`{orderBookName: spot, uid: ${range.uid}}`);
    expect(message).not.toContain('accept-data-loss');

    // The new timeline must leave the backups from before the data loss intact.
    const request = JSON.stringify({ replaces: range.uid, toSequence: range.lastSequence });
    await kubectl('-n', namespace, 'annotate', 'ob', 'spot', `sluice.dev/restore=${request}`);
    await hasMembers(namespace, 1);
    await waitFor('backups of the new timeline', async () => {
      return (await client.get(OrderBook, { namespace, name: 'spot' }))?.status?.backup?.uid === `${range.uid}-2`;
    });
    const restore = (recovery: object) =>
      applyBook(
        client,
        { namespace, name: 'again' },
        { storage, bootstrap: { recovery: { orderBookName: 'spot', ...recovery } } },
      );
    await restore({});
    const refusal = await waitFor('an ambiguous restore to fail', async () => {
      const ready = conditionOf(await client.get(OrderBook, { namespace, name: 'again' }), 'Ready');
      return ready?.message.includes('SLUICE_BACKUP_AMBIGUOUS') === true && ready.message;
    });
    expect(refusal).toContain(`${range.uid}-2`);
    await restore({ uid: range.uid });
    await hasMembers(namespace, 1, 'again');
    expect(await withClient(namespace, 'again', (restored) => restored.depth())).toEqual(depth);
  });
});
