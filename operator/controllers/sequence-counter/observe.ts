import type { ImageCatalog, SequenceCounter } from '@sluice/api';
import { replicaOrdinalOf } from '@sluice/contract';
import { type KubeObject, keyOf, Lease, NetworkPolicy, Pod, type ReconcileContext, StatefulSet } from '@sluice/runtime';
import { observeRoutes } from '../children/routes.ts';
import { withRunningImage } from '../children/workload-container.ts';
import { listLive } from '../framework/live-list.ts';
import { isBound, isUnowned } from './ledger/binding.ts';
import { ledgerKey } from './ledger/writes.ts';
import type { Observed } from './observed.ts';
import { counterLabels } from './spec/labels.ts';
import { readEvidence } from './state/evidence.ts';
import { step } from './state/step.ts';

export async function observe(
  ctx: ReconcileContext,
  counter: SequenceCounter,
  images: ImageCatalog['sequenceCounter'],
  highWaterDueInMs: number,
): Promise<Observed> {
  const key = keyOf(counter);
  const cached = ctx.cache.get(Lease, ledgerKey(key));
  const leases = ctx.cache.ownedBy(Lease, counter.metadata.uid ?? '');
  const members = leases.filter(({ metadata }) => replicaOrdinalOf(key.name, metadata.name) !== undefined);
  const cachedSet = ctx.cache.get(StatefulSet, key);
  // The cache may lag behind the status, so the ledger is read live before it is reported as lost, bound or disposed of.
  const cachedState = step(
    readEvidence({ counter, ledger: cached, members, statefulSet: cachedSet }, counter.spec.replicas),
  );
  const isCacheEnough = cachedState.kind === 'Bound' && counter.metadata.deletionTimestamp === undefined;
  const found = isCacheEnough ? cached : await ctx.client.get(Lease, ledgerKey(key), { signal: ctx.signal });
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
