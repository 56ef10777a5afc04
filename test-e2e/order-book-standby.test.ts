import { OrderBook } from '@sluice/api';
import { expect, onTestFinished, test } from 'vitest';
import { kubectlSluice } from '../hack/local/deploy/plugin.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import { applyBook, leaderWith } from './fixtures/book.ts';
import { withClient } from './fixtures/book-client.ts';
import { startBucket } from './fixtures/bucket.ts';
import { conditionOf, useCluster, waitFor, withNamespace } from './fixtures/cluster.ts';

// The short form of `make drill NAME=dr-drill`, with both sites in one namespace.

test('a promoted standby has the orders of its primary, which is fenced', { tags: LONG_TAG }, async () => {
  const cluster = await useCluster();
  const { client, kubectl } = cluster;
  const bucket = await startBucket();
  onTestFinished(() => bucket.stop());
  await withNamespace(cluster, async (namespace) => {
    const [primary, standby] = [
      { namespace, name: 'primary' },
      { namespace, name: 'standby' },
    ];
    const get = (key: typeof primary) => client.get(OrderBook, key);
    const storage = { size: '500Mi' };
    await bucket.createSecret(kubectl, namespace);
    const backup = { schedule: '0 * * * *', retentionDays: 1, verify: false, ...bucket.place };
    await applyBook(client, primary, { storage, backup });
    const uid = await waitFor('the first backup', async () => (await get(primary))?.status?.backup?.uid, 300_000);
    const recovery = { standby: true, orderBookName: primary.name, uid, ...bucket.place };
    await applyBook(client, standby, { storage, bootstrap: { recovery } });
    await waitFor('the standby to follow', async () => conditionOf(await get(standby), 'Ready')?.reason === 'Standby');

    const before = await withClient(namespace, primary.name, async ({ place, depth, sequence }) => {
      await place('100.00');
      return { depth: await depth(), sequence: String(await sequence()) };
    });
    await waitFor(
      'the order to be archived',
      async () => (await get(primary))?.status?.backup?.lastSequence === before.sequence,
    );
    await expect(kubectlSluice(namespace, 'book', 'promote', standby.name)).rejects.toThrow('book demote');
    expect(conditionOf(await get(primary), 'Ready')?.status).toBe('True');
    expect(await kubectlSluice(namespace, 'book', 'promote', standby.name, '--force')).toContain(
      `from sequence ${before.sequence} `,
    );

    await waitFor('the fence', async () => conditionOf(await get(primary), 'Ready')?.reason === 'Fenced');
    expect(await withClient(namespace, primary.name, ({ place }) => place('101.00'))).toBe('SLUICE_FENCED');
    await waitFor('the promoted book', () => leaderWith(1, client, standby), 300_000);
    expect(await withClient(namespace, standby.name, ({ depth }) => depth())).toEqual(before.depth);
    // The primary was not demoted, so it may have issued further order IDs.
    const id = await withClient(namespace, standby.name, ({ place }) => place('102.00'));
    expect(Number(id)).toBeGreaterThan(10_000_000_000);
  });
});
