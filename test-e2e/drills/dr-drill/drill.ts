import { eventually, systemClock } from '@sluice/runtime';
import { during, type Screen } from '../../../cli/screen/screen.ts';
import { onEngine } from '../../../hack/local/deploy/containers.ts';
import { kubectlSluice } from '../../../hack/local/deploy/plugin.ts';
import type { Bucket } from '../../fixtures/bucket.ts';
import { bidsOf } from '../../fixtures/checkers/bids.ts';
import { QUANTITY } from '../../fixtures/checkers/ledger.ts';
import { SiteClient } from './client.ts';
import { PRIMARY_NODE } from './primary-cluster.ts';
import { NAMESPACE, patience, type Site } from './site.ts';

const RANGE = 1_000_000_000_000;
const NEW_SITE_PRICE = 100_000;
const ORDERS_BEFORE_LOSS = 200;

export interface Drill {
  readonly screen: Screen;
  readonly bucket: Bucket;
  readonly primary: Site;
  readonly standby: Site;
}

export interface DrillResult {
  /** The age, when the cluster was lost, of the oldest acknowledged order that the promoted book lacks. */
  readonly rpoSeconds: number;
  /** From the loss of the cluster to the first order that the promoted book acknowledged. */
  readonly rtoSeconds: number;
  readonly duplicateNumbers: number;
  readonly oldSiteFenced: boolean;
  /** How long the old site accepted orders after it returned. */
  readonly fenceSeconds: number;
  readonly secondPromotionRefused: boolean;
  readonly lostAfterPromotion: number;
  readonly duplicateOrders: number;
  /** For comparison: from applying a restore of the same backups to its first acknowledged order. */
  readonly restoreSeconds: number;
}

const secondsBetween = (fromMs: number, toMs: number): number => Math.max(0, Math.round((toMs - fromMs) / 100) / 10);

export async function runDrill(drill: Drill): Promise<DrillResult> {
  const { screen, primary, standby } = drill;
  const recovery = await during(screen, 'primary and two standbys', () => deploy(drill));
  await using before = new SiteClient().trade(await primary.urlOf('spot'), 1).count(await primary.urlOf('invoices'));
  await during(screen, 'load', () =>
    eventually(
      'orders and numbers',
      patience,
      () => Math.min(before.orders.length, before.numbers.length) >= ORDERS_BEFORE_LOSS,
    ),
  );

  // A paused cluster is the harder case for fencing, because it returns with a leader that is still accepting orders.
  await onEngine('pause', PRIMARY_NODE);
  const lostAtMs = systemClock.monotonic();
  const url = await standby.urlOf('spot');
  await using after = new SiteClient().trade(url, NEW_SITE_PRICE).count(await standby.urlOf('invoices'));
  screen.line(await during(screen, 'promotion', () => kubectlSluice(NAMESPACE, 'book', 'promote', 'spot')));
  const rtoSeconds = secondsBetween(lostAtMs, (await after.firstOrder()).atMs);
  const refusal = await kubectlSluice(NAMESPACE, 'book', 'promote', 'second').catch(String);
  await during(screen, 'three members with backups', () =>
    Promise.all(['LeaderServes', 'Restored'].map((reason) => standby.until('spot', reason))),
  );
  const fenceSeconds = await during(screen, 'return of the old site', () => returnAndRestart(primary, before));
  const restore = await during(screen, 'restore of the fenced backups', () => restoreFrom(standby, recovery));

  await eventually('numbers from the new site', patience, () => after.numbers.length > 0);
  const acknowledged = [...after.orders];
  const bids = await bidsOf(url);
  const prices = new Set(bids.map(([price]) => Number(price)));
  const numbers = [...before.numbers, ...after.numbers];
  const promotedAt = (await standby.until('spot', 'LeaderServes')).status?.recovery?.sequence;
  return {
    rpoSeconds: secondsBetween(before.orders.find(({ price }) => !prices.has(price))?.atMs ?? lostAtMs, lostAtMs),
    rtoSeconds,
    duplicateNumbers: numbers.length - new Set(numbers).size,
    oldSiteFenced: before.rejection === 'SLUICE_FENCED' && restore.sequence === promotedAt,
    fenceSeconds,
    secondPromotionRefused: refusal.includes('AlreadyPromoted'),
    lostAfterPromotion: acknowledged.filter(({ price }) => !prices.has(price)).length,
    duplicateOrders: bids.filter(([, quantity]) => Number(quantity) !== QUANTITY).length,
    restoreSeconds: restore.seconds,
  };
}

type Recovery = Bucket['place'] & { readonly orderBookName: string; readonly uid: string };

async function deploy({ bucket, primary, standby }: Drill): Promise<Recovery> {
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

/** Resumes the old site, then restarts its order book. Resolves to the seconds until its last acknowledgement. */
async function returnAndRestart(primary: Site, client: SiteClient): Promise<number> {
  const returnedAtMs = systemClock.monotonic();
  await onEngine('unpause', PRIMARY_NODE);
  await primary.until('spot', 'Fenced');
  await primary.kubectl('delete', 'pod', 'spot-0', 'spot-backup-0');
  const { length } = client.orders;
  client.rejection = undefined;
  await eventually('the restarted book rejects orders', patience, () => client.rejection === 'SLUICE_FENCED');
  if (client.orders.length > length) throw new Error('the fenced order book accepted orders after a restart');
  return secondsBetween(returnedAtMs, client.orders.at(-1)?.atMs ?? 0);
}

async function restoreFrom(site: Site, recovery: Recovery): Promise<{ seconds: number; sequence: string | undefined }> {
  const startMs = systemClock.monotonic();
  await site.applyBook('restored', { bootstrap: { recovery } });
  await using client = new SiteClient().trade(await site.urlOf('restored'), NEW_SITE_PRICE);
  const seconds = secondsBetween(startMs, (await client.firstOrder()).atMs);
  return { seconds, sequence: (await site.until('restored', 'LeaderServes')).status?.recovery?.sequence };
}
