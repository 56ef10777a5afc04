import { SequenceCounter } from '@sluice/api';
import { ledgerName, originKeys } from '@sluice/contract';
import {
  assertNewest,
  controllerOf,
  keyOf,
  Lease,
  type ObjectKey,
  type ReconcileContext,
  retryOnConflict,
} from '@sluice/runtime';
import { rejectionBy } from '../../framework/failure-reporting.ts';
import {
  boundLedger,
  hasFinalizer,
  isBound,
  isMarkedForDeletion,
  isUnowned,
  type Retention,
  retainedLedger,
  UNVERIFIED,
  withoutFinalizer,
} from './binding.ts';
import { readLedger } from './marks.ts';

/** A change to the ledger Lease. None uses server-side apply, which would overwrite the high-water marks. */
export type LedgerChange = { readonly lease: Lease } & (
  | { readonly kind: 'ReplaceLedger' | 'LabelLedger' | 'SendLedger' | 'BindLedger' | 'ReleaseLedger' }
  | { readonly kind: 'CreatePlaceholder' | 'RecreateLedger' | 'DiscardLedger' }
  | { readonly kind: 'RetainLedger'; readonly retention: Retention }
);

/** The value of a verified ledger's UID annotation while its Lease is being recreated. */
const PENDING = 'pending';

export async function changeLedger(
  ctx: ReconcileContext,
  counter: SequenceCounter,
  change: LedgerChange,
): Promise<unknown> {
  const { client, signal } = ctx;
  const { lease } = change;
  const { uid = '', resourceVersion = '', labels, annotations } = lease.metadata;
  // A stale cache may still show the previous SequenceCounter of this name, or an earlier deletionPolicy.
  await assertNewest(ctx, SequenceCounter, counter);
  switch (change.kind) {
    case 'ReplaceLedger':
      return client.replace(Lease, lease, { signal });
    case 'LabelLedger':
    case 'SendLedger':
      // The precondition is the UID and not the resourceVersion, which changes with every renewal.
      return client.mergePatch(Lease, keyOf(lease), { metadata: { uid, labels, annotations } }, { signal });
    case 'BindLedger':
      return updateLedger(ctx, lease, async (live) => boundLedger(counter, live));
    case 'ReleaseLedger':
      return releaseLedger(ctx, lease);
    case 'RetainLedger':
      return retainLedger(ctx, lease, change.retention);
    case 'CreatePlaceholder':
      return createRetained(ctx, lease);
    case 'RecreateLedger':
      await saveCopy(ctx, copyOf(lease, copyKey(keyOf(counter)), UNVERIFIED));
      return recreateFromCopy(ctx, keyOf(counter));
    case 'DiscardLedger':
      return client.delete(Lease, keyOf(lease), { preconditions: { uid, resourceVersion }, signal });
  }
}

/** Removes the finalizer, so that the garbage collector can delete the ledger with its owner. */
function releaseLedger(ctx: ReconcileContext, observed: Lease): Promise<void> {
  return updateLedger(ctx, observed, async (lease) => withoutFinalizer(lease));
}

/**
 * Detaches the ledger from its SequenceCounter. A ledger that is already being deleted cannot be kept, so it is saved in a second
 * Lease, released, and created again. After a crash, `releaseLeftovers` completes these steps.
 */
async function retainLedger(ctx: ReconcileContext, observed: Lease, retention: Retention): Promise<void> {
  const key = { namespace: observed.metadata.namespace ?? '', name: retention.name };
  let isSaved = false;
  await updateLedger(ctx, observed, async (lease) => {
    const retained = retainedLedger(lease, retention);
    if (lease.metadata.deletionTimestamp !== undefined && readLedger(lease) !== undefined) {
      await saveCopy(ctx, copyOf(retained, copyKey(key), retention.isVerified ? PENDING : UNVERIFIED));
      isSaved = true;
    }
    return retained;
  });
  if (isSaved) await recreateFromCopy(ctx, key);
}

/** Creates a Lease, unless its namespace is being deleted: then there is nothing to retain. */
async function createRetained({ client, signal }: ReconcileContext, lease: Lease): Promise<Lease | undefined> {
  try {
    return await client.create(Lease, lease, { signal });
  } catch (error) {
    if (rejectionBy(error)?.reason === 'NamespaceTerminating') return undefined;
    throw error;
  }
}

/**
 * Completes an interrupted retention, and handles the ledger of a SequenceCounter that was removed without being finalized. Makes no
 * API request while the cache shows a ledger that is in use.
 */
export async function releaseLeftovers(ctx: ReconcileContext, key: ObjectKey): Promise<void> {
  const { cache, client, signal } = ctx;
  const cached = cache.get(SequenceCounter, key);
  const ledger = cache.get(Lease, ledgerKey(key));
  const isInUse = cached !== undefined && ledger !== undefined && isBound(cached, ledger);
  // A SequenceCounter must never conclude from a stale cache that it has no ledger.
  const mayLackLedger = cached !== undefined && (!isInUse || cached.metadata.deletionTimestamp !== undefined);
  if (mayLackLedger || cache.get(Lease, copyKey(key)) !== undefined) await recreateFromCopy(ctx, key);
  if (isInUse || ledger === undefined || !isLeftover(key.name, ledger)) return;
  // Read from the API server, because the cache may not show the ledger's SequenceCounter yet.
  const counter = await client.get(SequenceCounter, key, { signal });
  const live = await client.get(Lease, ledgerKey(key), { signal });
  if (live === undefined || !isLeftover(key.name, live)) return;
  if (counter === undefined || !isBound(counter, live)) await applyRecordedPolicy(ctx, key.name, live);
}

/**
 * Whether the ledger still has its finalizer although it has no owner or is being deleted. A ledger with an owner
 * reference counts only after the garbage collector has deleted it, because removing the reference would race with
 * that.
 */
function isLeftover(name: string, lease: Lease): boolean {
  const isCollected =
    controllerOf(lease)?.kind === SequenceCounter.kind && lease.metadata.deletionTimestamp !== undefined;
  return hasFinalizer(lease) && (isCollected || isUnowned(name, lease));
}

/**
 * Retains the ledger Lease or lets it be deleted, according to the deletionPolicy recorded on it. Used when the
 * SequenceCounter's spec is not available.
 */
export async function applyRecordedPolicy(ctx: ReconcileContext, name: string, lease: Lease): Promise<void> {
  const { uid, annotations = {}, deletionTimestamp } = lease.metadata;
  const owner = controllerOf(lease)?.uid;
  const counterUid = owner ?? annotations[originKeys.counterUid];
  const isDetached = owner === undefined && deletionTimestamp === undefined;
  if (counterUid === undefined || isDetached || isMarkedForDeletion(lease)) return releaseLedger(ctx, lease);
  const isVerified = (annotations[originKeys.ledgerUid] ?? uid) === uid;
  return retainLedger(ctx, lease, { name, counterUid, isVerified });
}

/** Replicas may be renewing the ledger, so it is read again and written by compare-and-swap. */
async function updateLedger(
  { client, signal }: ReconcileContext,
  observed: Lease,
  change: (lease: Lease) => Promise<Lease>,
): Promise<void> {
  await retryOnConflict(async () => {
    const lease = await client.get(Lease, keyOf(observed), { signal });
    if (lease === undefined || lease.metadata.uid !== observed.metadata.uid) return;
    await client.replace(Lease, await change(lease), { signal });
  });
}

async function saveCopy(ctx: ReconcileContext, copy: Lease): Promise<void> {
  const { client, signal } = ctx;
  const earlier = await client.get(Lease, keyOf(copy), { signal });
  if (earlier === undefined) await createRetained(ctx, copy);
  else await client.replace(Lease, { ...copy, metadata: { ...earlier.metadata, ...copy.metadata } }, { signal });
}

async function recreateFromCopy(ctx: ReconcileContext, key: ObjectKey): Promise<void> {
  const { client, signal } = ctx;
  const copy = await client.get(Lease, copyKey(key), { signal });
  if (copy === undefined || !isUnowned(key.name, copy)) return;
  const state = copy.metadata.annotations?.[originKeys.ledgerUid] === PENDING ? PENDING : UNVERIFIED;
  const existing = await client.get(Lease, ledgerKey(key), { signal });
  // The original ledger Lease is still terminating, so it cannot be recreated yet.
  if (existing?.metadata.deletionTimestamp !== undefined) return;
  const ledger = existing ?? (await createRetained(ctx, copyOf(copy, ledgerKey(key), state)));
  if (ledger?.metadata.annotations?.[originKeys.ledgerUid] === PENDING) {
    const { uid } = ledger.metadata;
    const metadata = { uid, annotations: { [originKeys.ledgerUid]: uid } };
    await client.mergePatch(Lease, ledgerKey(key), { metadata }, { signal });
  }
  await client.delete(Lease, copyKey(key), { preconditions: { uid: copy.metadata.uid ?? '' }, signal });
}

function copyOf({ apiVersion, kind, metadata, spec }: Lease, key: ObjectKey, recordedUid: string): Lease {
  const annotations = { ...metadata.annotations, [originKeys.ledgerUid]: recordedUid };
  return { apiVersion, kind, metadata: { ...key, labels: { ...metadata.labels }, annotations }, ...(spec && { spec }) };
}

export function ledgerKey({ namespace, name }: ObjectKey): ObjectKey {
  return { namespace, name: ledgerName(name) };
}

/**
 * Returns the key of the ledger's temporary copy. The name cannot collide, because no SequenceCounter has a dot in its
 * name. It has the form of a ledger name, so the admission policy protects the copy too.
 */
function copyKey({ namespace, name }: ObjectKey): ObjectKey {
  return { namespace, name: ledgerName(`${name}.copy`) };
}
