import { type ImageCatalog, OrderBook } from '@sluice/api';
import { ordinalOf } from '@sluice/contract';
import {
  isOwn,
  KubeApiError,
  type KubeObject,
  keyOf,
  Lease,
  NetworkPolicy,
  PersistentVolumeClaim,
  Pod,
  type ReconcileContext,
  type Resource,
  StatefulSet,
} from '@sluice/runtime';
import { podRejection } from '../children/rejected-pods.ts';
import { withRunningImage } from '../children/workload-container.ts';
import { listLive } from '../framework/live-list.ts';
import { observeBackupClaim } from './backup/backup-claim.ts';
import { findClaimHolder, observeBackup } from './backup/observe-backup.ts';
import { effectiveOf } from './effective.ts';
import { isConverting } from './file-journal/conversion.ts';
import { ResourceQuota } from './file-journal/quota.ts';
import { observeDomains } from './members/node-domains.ts';
import { bookLabels, leaseName } from './names.ts';
import type { Observed } from './observed.ts';
import { claimsToExpand } from './volumes/claims.ts';
import { classToVerify } from './volumes/storage-class.ts';

export type StorageClass = KubeObject & { allowVolumeExpansion?: boolean };
export const StorageClass: Resource<StorageClass> = {
  group: 'storage.k8s.io',
  version: 'v1',
  kind: 'StorageClass',
  plural: 'storageclasses',
  namespaced: false,
};

export async function observe(
  ctx: ReconcileContext,
  book: OrderBook,
  images: ImageCatalog['orderBook'],
  highWaterDueInMs: number,
): Promise<Observed> {
  const key = keyOf(book);
  const { namespace, name } = key;
  // During deletion, read from the API server. If a stale cache missed the StatefulSet or a claim, the finalizer would
  // be removed too early and a volume could be lost.
  const isDeleting = book.metadata.deletionTimestamp !== undefined;
  const labels = bookLabels(name);
  const claims = isDeleting
    ? await listLive(ctx, PersistentVolumeClaim, namespace, labels)
    : ctx.cache.list(PersistentVolumeClaim, namespace, labels);
  const statefulSet = isDeleting
    ? await ctx.client.get(StatefulSet, key, { signal: ctx.signal })
    : ctx.cache.get(StatefulSet, key);
  // Ignore an object that has the expected name but is not owned by this OrderBook.
  const own = <T extends KubeObject>(found: T | undefined): T | undefined =>
    found !== undefined && isOwn(book, found) ? found : undefined;
  const { orderBookName } = book.spec.bootstrap?.recovery ?? {};
  const source = orderBookName === undefined ? undefined : ctx.cache.get(OrderBook, { namespace, name: orderBookName });
  const ready = book.status?.conditions?.find(({ type }) => type === 'Ready');
  const observed: Observed = {
    book,
    statefulSet: own(statefulSet),
    networkPolicy: ctx.cache.get(NetworkPolicy, key),
    pods: ctx.cache.list(Pod, namespace, labels),
    claims,
    lease: own(ctx.cache.get(Lease, { namespace, name: leaseName(name) })),
    members: ctx.cache
      .ownedBy(Lease, book.metadata.uid ?? '')
      .filter(({ metadata }) => ordinalOf(name, metadata.name) !== undefined),
    expandableClasses: new Set(),
    images: withRunningImage(images, own(statefulSet)),
    podRejection: await podRejection(ctx, own(statefulSet), ready),
    backup: await observeBackup(ctx, book),
    source,
    highWaterDueInMs,
  };
  // The effective spec decides which further objects the plan needs.
  const resolved = effectiveOf(observed, ctx.nowMs);
  const { book: effective } = resolved;
  return {
    ...observed,
    expandableClasses: await expandableClasses(ctx, claimsToExpand(effective, claims)),
    isClassMissing: await isClassMissing(ctx, classToVerify({ ...observed, book: effective })),
    quotas: isConverting(resolved, false) ? await listLive(ctx, ResourceQuota, namespace, {}) : [],
    backupClaim: await observeBackupClaim(ctx, book, observed.backup),
    domains: await observeDomains(ctx, book, resolved.pods),
    claimHolder: await findClaimHolder(ctx, effective, source),
  };
}

/**
 * Returns the StorageClasses of `claims` that allow volume expansion. Expansion is rare, so they are read on demand
 * instead of watched. If the operator may not read them, as in a namespace-scoped installation, it requests the
 * expansion and lets the API server decide.
 */
async function expandableClasses(
  ctx: ReconcileContext,
  claims: readonly PersistentVolumeClaim[],
): Promise<Set<string>> {
  const growing = new Set<string>();
  for (const name of new Set(claims.map(({ spec }) => spec?.storageClassName ?? ''))) {
    if (name === '') continue;
    if ((await readClass(ctx, name))?.allowVolumeExpansion === true) growing.add(name);
  }
  return growing;
}

async function isClassMissing(ctx: ReconcileContext, name: string | undefined): Promise<boolean> {
  return name !== undefined && (await readClass(ctx, name)) === undefined;
}

async function readClass(
  { client, signal }: ReconcileContext,
  name: string,
): Promise<Pick<StorageClass, 'allowVolumeExpansion'> | undefined> {
  try {
    return await client.get(StorageClass, { namespace: '', name }, { signal });
  } catch (error) {
    if (error instanceof KubeApiError && error.status === 403) return { allowVolumeExpansion: true };
    throw error;
  }
}
