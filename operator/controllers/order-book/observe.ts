import { Backup, type ImageCatalog, OrderBook } from '@sluice/api';
import { backupName, memberName, ordinalOf } from '@sluice/contract';
import {
  isOwn,
  KubeApiError,
  type KubeObject,
  keyOf,
  keyText,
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
import { restorePlace } from './backup/restore-source.ts';
import { observeBackupClaim } from './backup/target-claim.ts';
import { effectiveOf } from './effective.ts';
import { isConverting } from './file-journal/conversion.ts';
import { ResourceQuota } from './file-journal/quota.ts';
import { observeDomains } from './members/node-domains.ts';
import type { Effective, Observed, ObservedBackup } from './observed.ts';
import { bookLabels, leaseName } from './spec/names.ts';
import { classToVerify } from './volumes/claim-template.ts';
import { claimsToExpand } from './volumes/claims.ts';

export type StorageClass = KubeObject & { allowVolumeExpansion?: boolean };
export const StorageClass: Resource<StorageClass> = {
  group: 'storage.k8s.io',
  version: 'v1',
  kind: 'StorageClass',
  plural: 'storageclasses',
  namespaced: false,
};

/** Index of Backup resources by `<namespace>/<book>`. */
export const BY_ORDER_BOOK = 'orderBook';

export async function observe(
  ctx: ReconcileContext,
  book: OrderBook,
  images: ImageCatalog['orderBook'],
  highWaterDueInMs: number,
): Promise<Observed> {
  const { client, cache, signal } = ctx;
  const key = keyOf(book);
  const { namespace, name } = key;
  // During deletion, read from the API server. If a stale cache missed the StatefulSet or a claim, the finalizer would
  // be removed too early and a volume could be lost.
  const isDeleting = book.metadata.deletionTimestamp !== undefined;
  const labels = bookLabels(name);
  const claims = isDeleting
    ? await listLive(ctx, PersistentVolumeClaim, namespace, labels)
    : cache.list(PersistentVolumeClaim, namespace, labels);
  const found = isDeleting ? await client.get(StatefulSet, key, { signal }) : cache.get(StatefulSet, key);
  const statefulSet = ownedBy(book, found);
  const { orderBookName } = book.spec.bootstrap?.recovery ?? {};
  const source = orderBookName === undefined ? undefined : cache.get(OrderBook, { namespace, name: orderBookName });
  const ready = book.status?.conditions?.find(({ type }) => type === 'Ready');
  const observed: Observed = {
    book,
    statefulSet,
    networkPolicy: cache.get(NetworkPolicy, key),
    pods: cache.list(Pod, namespace, labels),
    claims,
    lease: ownedBy(book, cache.get(Lease, { namespace, name: leaseName(name) })),
    members: cache
      .ownedBy(Lease, book.metadata.uid ?? '')
      .filter(({ metadata }) => ordinalOf(name, metadata.name) !== undefined),
    expandableClasses: new Set(),
    images: withRunningImage(images, statefulSet),
    podRejection: await podRejection(ctx, statefulSet, ready),
    backup: await observeBackup(ctx, book),
    source,
    highWaterDueInMs,
  };
  // The effective spec decides which further objects the plan needs.
  const effective = effectiveOf(observed, ctx.nowMs);
  const newClass = classToVerify(effective);
  return {
    ...observed,
    expandableClasses: await expandableClasses(ctx, claimsToExpand(effective.book, effective.claims)),
    isClassMissing: newClass !== undefined && (await readClass(ctx, newClass)) === undefined,
    quotas: isConverting(effective, false) ? await listLive(ctx, ResourceQuota, namespace, {}) : [],
    backupClaim: await observeBackupClaim(ctx, observed),
    domains: await observeDomains(ctx, effective),
    claimHolder: await findClaimHolder(ctx, effective),
  };
}

/** Ignores an object that has the expected name but is not owned by this OrderBook. */
function ownedBy<T extends KubeObject>(book: OrderBook, found: T | undefined): T | undefined {
  return found !== undefined && isOwn(book, found) ? found : undefined;
}

async function observeBackup(ctx: ReconcileContext, book: OrderBook): Promise<ObservedBackup> {
  const { namespace = '', name } = book.metadata;
  const key = { namespace, name: backupName(name) };
  const own = <T extends KubeObject>(resource: Resource<T>) => ownedBy(book, ctx.cache.get(resource, key));
  const statefulSet = own(StatefulSet);
  const { replicas = 0, readyReplicas = 0 } = statefulSet?.status ?? {};
  const podKey = { namespace, name: memberName(backupName(name), 0) };
  const mayBeStuck = replicas > 0 && readyReplicas === 0;
  const backedUp = book.status?.conditions?.find(({ type }) => type === 'BackedUp');
  return {
    statefulSet,
    lease: own(Lease),
    networkPolicy: own(NetworkPolicy),
    pod: mayBeStuck ? await ctx.client.get(Pod, podKey, { signal: ctx.signal }) : undefined,
    podRejection: await podRejection(ctx, statefulSet, backedUp),
    resources: ctx.cache.byIndex(Backup, BY_ORDER_BOOK, keyText({ namespace, name })),
  };
}

/** Returns the OrderBook whose backup pod holds the ReadWriteOnce volume of a restore, which must run on its node. */
async function findClaimHolder({ cache, client, signal }: ReconcileContext, observed: Effective) {
  const { book } = observed;
  if (book.restoreFrom === undefined || book.status?.sequence !== undefined) return undefined;
  const name = restorePlace(observed)?.target.volume?.claimName;
  if (name === undefined) return undefined;
  const { namespace = '' } = book.metadata;
  const holder = cache.list(OrderBook, namespace).find(({ metadata, spec }) => {
    // An object that exceeds the size limit is cached without its spec.
    if (metadata.uid === book.metadata.uid || spec?.backup?.target.volume?.claimName !== name) return false;
    return cache.get(StatefulSet, { namespace, name: backupName(metadata.name) })?.spec?.replicas === 1;
  });
  if (holder === undefined) return undefined;
  const claim = await client.get(PersistentVolumeClaim, { namespace, name }, { signal });
  return claim?.spec?.accessModes?.includes('ReadWriteMany') === true ? undefined : holder.metadata.name;
}

/**
 * Returns the StorageClasses of `claims` that allow volume expansion. Expansion is rare, so they are read on demand
 * instead of watched. If the operator may not read them, as in a namespace-scoped installation, it requests the
 * expansion and lets the API server decide.
 */
async function expandableClasses(ctx: ReconcileContext, claims: PersistentVolumeClaim[]): Promise<Set<string>> {
  const growing = new Set<string>();
  for (const name of new Set(claims.map(({ spec }) => spec?.storageClassName ?? ''))) {
    if (name === '') continue;
    if ((await readClass(ctx, name))?.allowVolumeExpansion === true) growing.add(name);
  }
  return growing;
}

async function readClass({ client, signal }: ReconcileContext, name: string) {
  try {
    return await client.get(StorageClass, { namespace: '', name }, { signal });
  } catch (error) {
    if (error instanceof KubeApiError && error.status === 403) return { allowVolumeExpansion: true };
    throw error;
  }
}
