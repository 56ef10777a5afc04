import { eventually, systemClock } from '@sluice/runtime';
import { expect } from 'vitest';
import { during, type Step } from '../../cli/screen/screen.ts';
import { run } from '../../hack/local/cluster/command.ts';
import { singleNodeConfig } from '../../hack/local/cluster/kind-config.ts';
import { onEngine } from '../../hack/local/deploy/containers.ts';
import { installOperator, operatorImages } from '../../hack/local/deploy/operator.ts';
import { kubectlSluice } from '../../hack/local/deploy/plugin.ts';
import { type Bucket, startBucket } from '../fixtures/bucket.ts';
import { bidsOf } from '../fixtures/checkers/bids.ts';
import { QUANTITY } from '../fixtures/checkers/ledger.ts';
import { type Drill, drill } from '../fixtures/drill.ts';
import { createSecondCluster } from '../fixtures/second-cluster.ts';
import { patience, Site } from '../fixtures/site.ts';
import { SiteClient } from './dr-drill/client.ts';

const PRIMARY = 'sluice-primary';
const PRIMARY_NODE = `${PRIMARY}-control-plane`;
const RANGE = 1_000_000_000_000;
const NEW_SITE_PRICE = 100_000;
const ORDERS_BEFORE_LOSS = 200;
/** The objectives of the drill. docs/performance/failover.md has the measured times. */
const RPO_SECONDS = 10;
/** It includes 71 seconds in which the standby waits for the lease of the primary to expire. */
const RTO_SECONDS = 130;

const secondsBetween = (fromMs: number, toMs: number): number => Math.max(0, Math.round((toMs - fromMs) / 100) / 10);

drill(
  'a standby replaces a lost cluster, which is fenced when it returns',
  ['order-book', 'sequence-counter'],
  async (context) => {
    const { screen, namespace, cleanUp } = context;
    const bucket = cleanUp.adopt(await during(screen, 'S3 server', startBucket), (started) => started.stop());
    const primary = await during(screen, 'primary cluster', (step) => createPrimarySite(context, step));
    const standby = new Site(context, namespace);
    const recovery = await during(screen, 'primary and two standbys', () => deploy(bucket, primary, standby));
    await using before = new SiteClient().trade(await primary.urlOf('spot'), 1).count(await primary.urlOf('invoices'));
    await during(screen, 'load', () =>
      eventually(
        'orders and numbers',
        patience,
        () => Math.min(before.orders.length, before.numbers.length) >= ORDERS_BEFORE_LOSS,
      ),
    );

    // A paused cluster is the harder case for fencing, because it returns with a leader that knows of no promotion.
    await onEngine('pause', PRIMARY_NODE);
    const lostAtMs = systemClock.monotonic();
    const url = await standby.urlOf('spot');
    await using after = new SiteClient().trade(url, NEW_SITE_PRICE).count(await standby.urlOf('invoices'));
    screen.line(await during(screen, 'promotion', () => kubectlSluice(namespace, 'book', 'promote', 'spot')));
    const rtoSeconds = secondsBetween(lostAtMs, (await after.firstOrder()).atMs);
    await during(screen, 'three members with backups', () =>
      Promise.all(['LeaderServes', 'Restored'].map((reason) => standby.until('spot', reason))),
    );
    const ordersAfterReturn = await during(screen, 'return of the old site', () => returnAndRestart(primary, before));
    const restore = await during(screen, 'restore of the fenced backups', () => restoreFrom(standby, recovery));

    await eventually('numbers from the new site', patience, () => after.numbers.length > 0);
    const acknowledged = [...after.orders];
    const bids = await bidsOf(url);
    const prices = new Set(bids.map(([price]) => Number(price)));
    const numbers = [...before.numbers, ...after.numbers];
    const promoted = await standby.until('spot', 'LeaderServes');
    const promotedAt = promoted.status?.recovery?.sequence;
    const second = await standby.until('second', 'Standby');
    const result = {
      // The age, when the cluster was lost, of the oldest acknowledged order that the promoted book lacks.
      rpoSeconds: secondsBetween(before.orders.find(({ price }) => !prices.has(price))?.atMs ?? lostAtMs, lostAtMs),
      rtoSeconds,
      duplicateNumbers: numbers.length - new Set(numbers).size,
      oldSiteFenced: before.rejection === 'SLUICE_FENCED' && restore.sequence === promotedAt,
      ordersAfterReturn,
      secondStandbyFollows: second.status?.recovery?.uid === promoted.metadata.uid,
      lostAfterPromotion: acknowledged.filter(({ price }) => !prices.has(price)).length,
      duplicateOrders: bids.filter(([, quantity]) => Number(quantity) !== QUANTITY).length,
      // For comparison with the RTO: from applying a restore of the same backups to its first acknowledged order.
      restoreSeconds: restore.seconds,
    };
    context.report(result);
    expect(result).toMatchObject({ oldSiteFenced: true, secondStandbyFollows: true });
    expect(result).toMatchObject({ duplicateNumbers: 0, duplicateOrders: 0, lostAfterPromotion: 0 });
    // The response to the one request in flight can arrive after the pause.
    expect(ordersAfterReturn).toBeLessThanOrEqual(1);
    expect(result.rpoSeconds).toBeLessThanOrEqual(RPO_SECONDS);
    expect(rtoSeconds).toBeLessThanOrEqual(RTO_SECONDS);
  },
);

async function createPrimarySite(context: Drill, step: Step): Promise<Site> {
  const cluster = await createSecondCluster(context, { name: PRIMARY, config: singleNodeConfig() });
  const images = await operatorImages(step, { load: false });
  await run('kind', ['load', 'docker-image', ...Object.values(images)], { env: cluster.env });
  await installOperator(cluster.kubectl, images, step);
  await cluster.kubectl('create', 'namespace', context.namespace);
  return new Site(cluster, context.namespace);
}

type Recovery = Bucket['place'] & { readonly orderBookName: string; readonly uid: string };

async function deploy(bucket: Bucket, primary: Site, standby: Site): Promise<Recovery> {
  const backup = { schedule: '0 * * * *', retentionDays: 1, verify: true, ...bucket.place };
  await primary.prepare(bucket, { start: 1, max: RANGE - 1 });
  await standby.prepare(bucket, { start: RANGE, max: 2 * RANGE - 1 });
  await primary.applyBook('spot', { backup });
  const { uid = '' } = (await primary.until('spot', 'Restored')).metadata;
  const recovery = { orderBookName: 'spot', uid, ...bucket.place };
  const bootstrap = { recovery: { ...recovery, standby: true } };
  await standby.applyBook('spot', { replicas: 3, backup, bootstrap });
  await standby.applyBook('second', { bootstrap });
  for (const name of ['spot', 'second']) await standby.until(name, 'Standby');
  return recovery;
}

/** Resumes the old site, then restarts its order book. Resolves to the number of orders that it accepted on its return. */
async function returnAndRestart(primary: Site, client: SiteClient): Promise<number> {
  const returnedAtMs = systemClock.monotonic();
  await onEngine('unpause', PRIMARY_NODE);
  await primary.until('spot', 'Fenced');
  await primary.kubectl('delete', 'pod', 'spot-0', 'spot-backup-0');
  const { length } = client.orders;
  client.rejection = undefined;
  await eventually('the restarted book rejects orders', patience, () => client.rejection === 'SLUICE_FENCED');
  if (client.orders.length > length) throw new Error('the fenced order book accepted orders after a restart');
  return client.orders.filter(({ atMs }) => atMs > returnedAtMs).length;
}

async function restoreFrom(site: Site, recovery: Recovery): Promise<{ seconds: number; sequence: string | undefined }> {
  const startMs = systemClock.monotonic();
  await site.applyBook('restored', { bootstrap: { recovery } });
  await using client = new SiteClient().trade(await site.urlOf('restored'), NEW_SITE_PRICE);
  const seconds = secondsBetween(startMs, (await client.firstOrder()).atMs);
  return { seconds, sequence: (await site.until('restored', 'LeaderServes')).status?.recovery?.sequence };
}
