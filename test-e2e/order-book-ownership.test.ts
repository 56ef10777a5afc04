import { OrderBook, type OrderBookSpec } from '@sluice/api';
import { PersistentVolumeClaim } from '@sluice/runtime';
import { expect, onTestFinished, test } from 'vitest';
import { LONG_TAG } from '../test-harness/tier.ts';
import { applyBook, leaderWith } from './fixtures/book.ts';
import { withClient } from './fixtures/book-client.ts';
import { startBucket } from './fixtures/bucket.ts';
import { type Cluster, conditionOf, useCluster, waitFor, withNamespace } from './fixtures/cluster.ts';
import { kubectlSluice } from './fixtures/plugin.ts';
import { startRecordingClient } from './fixtures/recording-client.ts';

// Alice has 1,000 EUR, and tries to withdraw 900 wherever a book may be running. Exactly one attempt may succeed.

const options = { tags: LONG_TAG };
const PATIENCE_MS = 300_000;

async function setUp(cluster: Cluster, namespace: string) {
  const { client, kubectl } = cluster;
  const bucket = await startBucket();
  onTestFinished(() => bucket.stop());
  await bucket.createSecret(kubectl, namespace);
  const backup = { schedule: '0 * * * *', retentionDays: 1, verify: false, ...bucket.place };
  const balances = { assets: ['BTC', 'EUR'].map((name) => ({ name, decimals: 6 })) };
  const get = (name: string) => client.get(OrderBook, { namespace, name });
  const sluice = (...args: string[]) => kubectlSluice(namespace, ['book', ...args]);
  const payouts: string[] = [];
  const site = {
    place: bucket.place,
    backup,
    payouts,
    sluice,
    apply: (name: string, more: object = {}) =>
      applyBook(client, { namespace, name }, {
        storage: { size: '500Mi' },
        backup,
        balances,
        ...more,
      } as OrderBookSpec),
    serves: (name: string) =>
      waitFor(`${name} to serve`, () => leaderWith(1, client, { namespace, name }), PATIENCE_MS),
    reaches: (name: string, reason: string) =>
      waitFor(
        `${name} to be ${reason}`,
        async () => conditionOf(await get(name), 'Ready')?.reason === reason,
        PATIENCE_MS,
      ),
    async withdraw(name: string) {
      if ((await sluice('withdraw', name, 'alice', '900', 'EUR', '--timeout', '10')).code === 0) payouts.push(name);
    },
    /** Waits until the backups hold every command so far, and resolves to their UID. */
    async archived(name: string) {
      const sequence = await withClient(namespace, name, (book) => book.sequence());
      const isArchived = async () => Number((await get(name))?.status?.backup?.lastSequence) >= sequence;
      await waitFor(`the backups of ${name}`, isArchived, PATIENCE_MS);
      return (await get(name))?.status?.backup?.uid;
    },
    async lose(name: string) {
      await kubectl('-n', namespace, 'delete', 'ob', name, '--cascade=foreground');
      const claim = () => client.get(PersistentVolumeClaim, { namespace, name: `data-${name}-0` });
      await waitFor('the volume to be deleted', async () => (await claim()) === undefined);
    },
    /** Runs the command that the Ready condition offers for `action`. */
    async choose(name: string, action: string) {
      // A history is offered for a restore only a minute after its last backup.
      const offer = async () =>
        new RegExp(`kubectl (.*=${action}/\\S+)`).exec(conditionOf(await get(name), 'Ready')?.message ?? '')?.[1];
      const command = await waitFor(`the offer to ${action}`, offer, PATIENCE_MS);
      await kubectl(...command.split(' '));
    },
  };
  await site.apply('east');
  await site.serves('east');
  expect(await sluice('deposit', 'east', 'alice', '1000', 'EUR')).toMatchObject({ code: 0 });
  expect(await sluice('deposit', 'east', 'default', '100000000', 'EUR')).toMatchObject({ code: 0 });
  return site;
}

test('a changed prefix and a rebuilt primary leave one writer, no ID twice and one payout', options, async () => {
  const cluster = await useCluster();
  await withNamespace(cluster, async (namespace) => {
    const site = await setUp(cluster, namespace);
    const recovery = { standby: true, orderBookName: 'east', uid: await site.archived('east'), ...site.place };
    await site.apply('west', { bootstrap: { recovery } });
    await site.reaches('west', 'Standby');
    const orders = await startRecordingClient(cluster, namespace, { east: '/v1/orders', west: '/v1/orders' });
    await orders.more();

    await site.apply('east', {
      backup: { ...site.backup, target: { s3: { ...site.place.target.s3, prefix: 'other' } } },
    });
    await site.reaches('east', 'BackupTargetInUse');
    expect(await site.sluice('promote', 'west', '--force')).toMatchObject({ code: 0 });
    await site.serves('west');
    await site.archived('west');
    for (const name of ['east', 'west']) await site.withdraw(name);
    await orders.more();

    await site.archived('west');
    await site.lose('east');
    await site.apply('east');
    await site.reaches('east', 'EarlierHistory');
    await site.withdraw('east');
    expect(await withClient(namespace, 'east', ({ depth }) => depth())).toEqual({ bids: undefined, asks: undefined });
    await orders.more();
    await site.choose('east', 'standby');
    await site.reaches('east', 'Standby');

    // The client sends even prices to the east, and the price increases with each request.
    const writers = (await orders.finish()).results.map(([price]) => (price % 2 === 0 ? 'east' : 'west'));
    expect(writers.filter((name, index) => name !== writers[index - 1])).toEqual(['east', 'west']);
    expect(site.payouts).toEqual(['west']);
  });
});

test('spec.bootstrap that stays in the manifest does not return to its restore point', options, async () => {
  const cluster = await useCluster();
  await withNamespace(cluster, async (namespace) => {
    const site = await setUp(cluster, namespace);
    const bootstrap = { recovery: { orderBookName: 'east', uid: await site.archived('east'), ...site.place } };
    await site.lose('east');
    await site.apply('east', { bootstrap });
    await site.serves('east');
    const orders = await startRecordingClient(cluster, namespace, { east: '/v1/orders' });
    await orders.more();
    await site.archived('east');
    await site.withdraw('east');

    await site.lose('east');
    await site.apply('east', { bootstrap });
    await site.reaches('east', 'EarlierHistory');
    await site.withdraw('east');
    await site.choose('east', 'restore');
    await site.serves('east');
    await orders.more();
    await site.withdraw('east');
    expect((await orders.finish()).results.at(-1)?.[1]).toMatch(/^\d{11}$/);
    expect(site.payouts).toEqual(['east']);
  });
});
