import type { ImageCatalog, SequenceCounter } from '@sluice/api';
import { ledgerName, replicaOrdinalOf } from '@sluice/contract';
import {
  controllerOf,
  isOwn,
  type KubeObject,
  keyOf,
  Lease,
  NetworkPolicy,
  Pod,
  type ReconcileContext,
  StatefulSet,
} from '@sluice/runtime';
import { listLive } from '../children/live-list.ts';
import { type WaysIn, waysInto } from '../children/ways-in.ts';
import { findRegression } from './ledger.ts';
import { counterLabels } from './names.ts';

/** Everything a plan is made from, as one value. */
export interface Observed extends WaysIn {
  readonly counter: SequenceCounter;
  /** The ledger; read from the server and not from the cache when something seems wrong with it. */
  readonly ledger: Lease | undefined;
  /** The Leases in which replicas publish their keys. */
  readonly members: readonly Lease[];
  readonly statefulSet: StatefulSet | undefined;
  readonly networkPolicy: NetworkPolicy | undefined;
  /** Names of pods beyond spec.replicas; asked only while there are Leases of such. */
  readonly surplusPods: readonly string[];
  readonly images: ImageCatalog['sequenceCounter'];
  /** Ms until the high-water marks in the status may be written again; 0: now. */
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
  // A cache may lag behind the status that another operator wrote: look at the server before a ledger is called lost.
  const doubtful =
    cached === undefined || !isOwn(counter, cached) || findRegression(counter, cached, members) !== undefined;
  const found = doubtful ? await ctx.client.get(Lease, ledgerKey, { signal: ctx.signal }) : cached;
  // Another's, as that of an earlier counter of this name that is being collected, is not to be used.
  const ledger = found !== undefined && (isOwn(counter, found) || isOrphan(counter, found)) ? found : undefined;
  const isSurplus = ({ metadata }: KubeObject): boolean =>
    (replicaOrdinalOf(key.name, metadata.name) ?? 0) >= counter.spec.replicas;
  // Before a Lease goes the server is asked: a cache that lags behind may not show yet that its replica was started.
  const surplus = counter.metadata.deletionTimestamp === undefined && members.some(isSurplus);
  const pods = surplus ? await listLive(ctx, Pod, key.namespace, counterLabels(key.name)) : [];
  return {
    counter,
    ledger,
    members,
    statefulSet: surplus
      ? await ctx.client.get(StatefulSet, key, { signal: ctx.signal })
      : ctx.cache.get(StatefulSet, key),
    networkPolicy: ctx.cache.get(NetworkPolicy, key),
    surplusPods: pods.filter(isSurplus).map(({ metadata }) => metadata.name),
    images,
    highWaterDueInMs,
    ...waysInto(ctx, counter),
  };
}

/** With `--cascade=orphan` the garbage collector may take the owner from a ledger before it is released. */
function isOrphan({ metadata }: SequenceCounter, ledger: Lease): boolean {
  return metadata.deletionTimestamp !== undefined && controllerOf(ledger) === undefined;
}
