import { Backup, OrderBook, type OrderBookSpec } from '@sluice/api';
import { beforeAll, expect, test } from 'vitest';
import { LONG_TAG } from '../test-harness/tier.ts';
import { applyBook, leaderWith } from './fixtures/book.ts';
import { withClient } from './fixtures/book-client.ts';
import { startBucket } from './fixtures/bucket.ts';
import { type Cluster, conditionOf, useCluster, waitFor, withNamespace } from './fixtures/cluster.ts';

// Tests that an OrderBook that lost all its volumes can be restored from an S3 bucket as a three-member OrderBook.

let cluster: Cluster;
beforeAll(async () => {
  cluster = await useCluster();
});

test('a book that was deleted with its volumes is restored from its backups, to the latest and to an earlier command', {
  tags: LONG_TAG,
}, async () => {
  const store = await startBucket();
  const { client, kubectl } = cluster;
  try {
    await withNamespace(cluster, async (namespace) => {
      await store.createSecret(kubectl, namespace);
      const { place } = store;
      const storage = { size: '500Mi' };
      const backup = { schedule: '0 * * * *', ...place } as NonNullable<OrderBookSpec['backup']>;
      await applyBook(client, { namespace, name: 'spot' }, { storage, backup });
      await waitFor('one member', () => leaderWith(1, client, { namespace, name: 'spot' }), 240_000);
      const verified = await waitFor('a backup that was restored', async () => {
        const book = await client.get(OrderBook, { namespace, name: 'spot' });
        return conditionOf(book, 'BackupVerified')?.status === 'True' && book?.status;
      });
      expect(verified.lastBackupTime).toBeDefined();

      const before = await withClient(namespace, 'spot', async ({ place: order, depth, sequence }) => {
        await order('100.00');
        await order('101.00');
        const early = await sequence();
        await order('102.00');
        return { early, depth: await depth(), sequence: await sequence() };
      });
      const request = {
        apiVersion: 'sluice.dev/v1alpha1',
        kind: 'Backup',
        metadata: { namespace, name: 'now' },
        spec: { orderBookName: 'spot' },
      };
      await client.create(Backup, request);
      const snapshot = await waitFor('the requested snapshot', async () => {
        const created = await client.get(Backup, { namespace, name: 'now' });
        return conditionOf(created, 'Ready')?.status === 'True' && created?.status;
      });
      expect(snapshot).toMatchObject({ sequence: String(before.sequence), verified: true });
      expect(await kubectl('-n', namespace, 'get', 'backups')).toMatch(
        /NAME +BOOK +PHASE +SEQUENCE +SIZE +VERIFIED +AGE\nnow +spot +Completed +\d+ +\d+ +true .*\nspot-\d{8}-\d{6} +spot +Completed/,
      );
      await kubectl('-n', namespace, 'delete', 'ob', 'spot', '--timeout=120s');

      const recovery = { orderBookName: 'spot', ...place };
      const recover = (name: string, spec: Partial<OrderBookSpec>): Promise<void> =>
        applyBook(client, { namespace, name }, { storage, ...spec });
      await recover('again', { replicas: 3, bootstrap: { recovery } });
      const statusOf = async (name: string) => (await client.get(OrderBook, { namespace, name }))?.status;
      await recover('early', { bootstrap: { recovery: { ...recovery, toSequence: '999' } } });
      await waitFor(
        'a restore beyond the backups to fail',
        async () => (await statusOf('early'))?.recovery?.phase === 'Failed',
      );
      expect((await statusOf('early'))?.conditions?.find(({ type }) => type === 'Ready')?.message).toContain(
        'SLUICE_BACKUP_NONE',
      );
      await recover('early', { bootstrap: { recovery: { ...recovery, toSequence: String(before.early) } } });
      await waitFor('three members', () => leaderWith(3, client, { namespace, name: 'again' }), 300_000);
      await waitFor('one member', () => leaderWith(1, client, { namespace, name: 'early' }), 120_000);
      const after = await withClient(namespace, 'again', async ({ place: order, depth }) => {
        return { depth: await depth(), next: Number(await order('99.00')) };
      });
      const restored = { phase: 'Completed', uid: snapshot.uid, time: expect.any(String) };
      expect((await statusOf('again'))?.recovery).toEqual({ ...restored, sequence: String(before.sequence) });
      expect((await statusOf('early'))?.recovery).toEqual({ ...restored, sequence: String(before.early) });
      expect(after.depth).toEqual(before.depth);
      // The restored order book does not reuse any sequence number.
      expect(after.next).toBeGreaterThan(before.sequence);
      expect(await withClient(namespace, 'early', ({ depth }) => depth())).toMatchObject({
        bids: [expect.arrayContaining(['101.00']), expect.arrayContaining(['100.00'])],
      });
    });
  } finally {
    await store.stop();
  }
});
