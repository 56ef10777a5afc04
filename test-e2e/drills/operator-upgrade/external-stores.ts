import { OrderBook, type OrderBookSpec } from '@sluice/api';
import { eventually } from '@sluice/runtime';
import { applyBook } from '../../fixtures/book.ts';
import { type Bucket, startBucket } from '../../fixtures/bucket.ts';
import type { Drill } from '../../fixtures/drill.ts';
import { startPostgresPod } from '../../fixtures/postgres-pod.ts';
import { NAMESPACE, type SpecChanges, STANDBY_NAMESPACE } from './workloads.ts';

const standby = { namespace: STANDBY_NAMESPACE, name: 'spot' };

/** A bucket for the backups of `spot`, and a PostgreSQL server for the ledger of `invoices`. */
export interface ExternalStores {
  readonly bucket: Bucket;
  readonly changes: SpecChanges;
}

/** Starts the stores, and creates their Secrets in the existing namespace of the workloads. */
export async function startExternalStores(drill: Drill): Promise<ExternalStores> {
  const { kubectl, cleanUp } = drill;
  const bucket = cleanUp.adopt(await startBucket(), (started) => started.stop());
  await bucket.createSecret(kubectl, NAMESPACE);
  const url = `--from-literal=sluice.dev_ledger-url=${await startPostgresPod(drill, NAMESPACE)}`;
  await kubectl('-n', NAMESPACE, 'create', 'secret', 'generic', 'numbers-db', url);
  const spot = { backup: { schedule: '0 * * * *', ...bucket.place } };
  const invoices = { store: { type: 'Postgres', postgres: { secretName: 'numbers-db' } } };
  return { bucket, changes: { spot, invoices } };
}

export async function createStandby(drill: Drill, bucket: Bucket): Promise<void> {
  const { client, kubectl } = drill;
  const primary = await client.get(OrderBook, { namespace: NAMESPACE, name: 'spot' });
  if (primary?.metadata.uid === undefined) throw new Error('The order book spot does not exist.');
  await kubectl('create', 'namespace', STANDBY_NAMESPACE);
  await bucket.createSecret(kubectl, STANDBY_NAMESPACE);
  const source = { orderBookName: 'spot', namespace: NAMESPACE, uid: primary.metadata.uid, ...bucket.place };
  const { channel, upgrade, symbols, balances, backup } = primary.spec;
  const spec = {
    channel,
    upgrade,
    replicas: 1,
    symbols,
    balances,
    backup,
    bootstrap: { recovery: { ...source, standby: true } },
  };
  await applyBook(client, standby, spec as Partial<OrderBookSpec>);
  await waitForStandby(drill);
}

/** Waits until the standby is healthy and has followed everything that the primary had backed up before this call. */
export async function waitForStandby({ client }: Drill): Promise<void> {
  const primary = await client.get(OrderBook, { namespace: NAMESPACE, name: 'spot' });
  const backedUp = BigInt(primary?.status?.backup?.lastSequence ?? 0);
  await eventually('the standby follows its primary', { limitMs: 420_000, everyMs: 2_000 }, async () => {
    const { status } = (await client.get(OrderBook, standby)) ?? {};
    const isHealthy = status?.conditions?.some(({ type, reason }) => type === 'Ready' && reason === 'Standby') === true;
    return isHealthy && BigInt(status?.recovery?.sequence ?? -1) >= backedUp;
  });
}
