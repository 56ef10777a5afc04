import type { ImageCatalog, SequenceCounter } from '@sluice/api';
import { ledgerName, replicaOrdinalOf } from '@sluice/contract';
import { type KubeObject, keyOf, Lease, NetworkPolicy, Pod, type ReconcileContext, StatefulSet } from '@sluice/runtime';
import type { Platform } from '../children/platform.ts';
import { type ObservedRoutes, observeRoutes } from '../children/routes.ts';
import { withRunningImage } from '../children/workload-container.ts';
import type { FleetView } from '../framework/fleet-permit.ts';
import { listLive } from '../framework/live-list.ts';
import type { WithPredecessor } from '../framework/remember-issued.ts';
import { isBound, isUnowned } from './binding.ts';
import { counterLabels } from './names.ts';
import { findRegression } from './regression.ts';

/** The observed state from which a SequenceCounter's plan is computed. */
export interface Observed extends ObservedRoutes, WithPredecessor {
  readonly counter: SequenceCounter;
  /** The counter's own ledger, or one that was retained or restored for its name. */
  readonly ledger: Lease | undefined;
  /** Whether a foreign Lease has the ledger's name. */
  readonly isLedgerNameTaken?: boolean;
  /** The replicas' own Leases, in which they publish the fingerprints of their authentication keys. */
  readonly members: readonly Lease[];
  readonly statefulSet: StatefulSet | undefined;
  readonly networkPolicy: NetworkPolicy | undefined;
  /** Names of the pods with ordinals beyond `spec.replicas`. They are listed only while such replicas have Leases. */
  readonly surplusPods: readonly string[];
  readonly images: ImageCatalog['sequenceCounter'];
  readonly platform?: Platform;
  readonly fleet?: FleetView | undefined;
  /** Milliseconds until the high-water marks in the status may be updated again. Zero or less means now. */
  readonly highWaterDueInMs: number;
}

export async function observe(
  ctx: ReconcileContext,
  counter: SequenceCounter,
  images: ImageCatalog['sequenceCounter'],
  highWaterDueInMs: number,
): Promise<Observed> {
  const key = keyOf(counter);
  const ledgerKey = { namespace: key.namespace, name: ledgerName(key.name) };
  const cached = ctx.cache.get(Lease, ledgerKey);
  const leases = ctx.cache.ownedBy(Lease, counter.metadata.uid ?? '');
  const members = leases.filter(({ metadata }) => replicaOrdinalOf(key.name, metadata.name) !== undefined);
  const cachedSet = ctx.cache.get(StatefulSet, key);
  // The cache may lag behind the status, so the ledger is read live before it is reported as lost, bound or disposed of.
  const isCacheEnough =
    cached !== undefined &&
    counter.metadata.deletionTimestamp === undefined &&
    isBound(counter, cached) &&
    findRegression({ counter, ledger: cached, members, statefulSet: cachedSet }) === undefined;
  const found = isCacheEnough ? cached : await ctx.client.get(Lease, ledgerKey, { signal: ctx.signal });
  const ledger = found !== undefined && isLedgerOf(counter, found) ? found : undefined;
  const isSurplus = ({ metadata }: KubeObject): boolean =>
    (replicaOrdinalOf(key.name, metadata.name) ?? 0) >= counter.spec.replicas;
  // Read from the API server before deleting a Lease, because a stale cache may not show that its replica has started.
  const surplus = counter.metadata.deletionTimestamp === undefined && members.some(isSurplus);
  const pods = surplus ? await listLive(ctx, Pod, key.namespace, counterLabels(key.name)) : [];
  return {
    counter,
    ledger,
    isLedgerNameTaken: found !== ledger,
    members,
    statefulSet: surplus ? await ctx.client.get(StatefulSet, key, { signal: ctx.signal }) : cachedSet,
    networkPolicy: ctx.cache.get(NetworkPolicy, key),
    surplusPods: pods.filter(isSurplus).map(({ metadata }) => metadata.name),
    images: withRunningImage(images, cachedSet),
    highWaterDueInMs,
    ...observeRoutes(ctx, counter),
  };
}

function isLedgerOf(counter: SequenceCounter, lease: Lease): boolean {
  const isAvailable = isUnowned(counter.metadata.name, lease) && lease.metadata.deletionTimestamp === undefined;
  return isAvailable || isBound(counter, lease);
}
