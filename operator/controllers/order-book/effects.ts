import { OrderBook, type OrderBookStatus } from '@sluice/api';
import {
  executePlan,
  keyOf,
  PersistentVolumeClaim,
  type PlannedApply,
  type PlannedDelete,
  type ReconcileContext,
  StatefulSet,
} from '@sluice/runtime';
import { type Clock, until } from '@sluice/runtime/clock';
import { planSettings, rejectionBy } from '../framework/failure-reporting.ts';
import type { KindPlan } from '../framework/reconcile-kind.ts';
import type { HighWaterThrottle, HighWaterWritten } from '../framework/status-throttle.ts';

/** The steps of an OrderBook's plan that server-side apply cannot express. */
export type BookEffect =
  | HighWaterWritten
  | { readonly kind: 'CreateBackupClaim'; readonly claim: PersistentVolumeClaim }
  // Deletes the StatefulSet and keeps its pods, so that the plan can create it with another claim template.
  | { readonly kind: 'OrphanStatefulSet'; readonly statefulSet: StatefulSet }
  // Removes the StatefulSet from the owners of a claim, so that the garbage collector keeps the claim.
  | { readonly kind: 'ReleaseClaim'; readonly claim: PersistentVolumeClaim; readonly ownerUid: string }
  // Separate from the plan's applies, so that a Backup that the API server rejects cannot block the reconcile.
  | ({ readonly kind: 'SyncBackupRecords' } & BackupChanges);

type BackupChanges = { readonly apply: readonly PlannedApply[]; readonly delete: readonly PlannedDelete[] };

export type BookPlan = KindPlan<OrderBookStatus, BookEffect>;

export async function perform(
  ctx: ReconcileContext,
  book: OrderBook,
  effect: BookEffect,
  { throttle, clock }: { readonly throttle: HighWaterThrottle; readonly clock: Clock },
): Promise<void> {
  switch (effect.kind) {
    case 'CreateBackupClaim':
      await ctx.client.create(PersistentVolumeClaim, effect.claim, { signal: ctx.signal });
      return;
    case 'HighWaterWritten':
      return throttle.written(book, ctx.nowMs);
    case 'OrphanStatefulSet':
      return orphan(ctx, clock, effect.statefulSet);
    case 'ReleaseClaim':
      return releaseClaim(ctx, effect.claim, effect.ownerUid);
    case 'SyncBackupRecords':
      return syncRecords(ctx, book, effect);
  }
}

/** Waits for the deletion, because only this reconcile's plan still knows which settings the pod template must keep. */
async function orphan({ client, signal }: ReconcileContext, clock: Clock, statefulSet: StatefulSet): Promise<void> {
  const key = keyOf(statefulSet);
  const { uid = '' } = statefulSet.metadata;
  await client.delete(StatefulSet, key, { preconditions: { uid }, propagationPolicy: 'Orphan', signal });
  const isGone = async (): Promise<boolean> => (await client.get(StatefulSet, key, { signal }))?.metadata.uid !== uid;
  if (!(await until(clock, { limitMs: 20_000, everyMs: 100 }, isGone)))
    throw new Error(`the garbage collector has not released the pods of StatefulSet ${key.name} yet`);
}

async function releaseClaim({ client, signal }: ReconcileContext, claim: PersistentVolumeClaim, ownerUid: string) {
  const { uid, resourceVersion, ownerReferences = [] } = claim.metadata;
  const metadata = { uid, resourceVersion, ownerReferences: ownerReferences.filter((owner) => owner.uid !== ownerUid) };
  await client.mergePatch(PersistentVolumeClaim, keyOf(claim), { metadata }, { signal });
}

async function syncRecords(ctx: ReconcileContext, book: OrderBook, effect: BackupChanges): Promise<void> {
  const plan = { apply: effect.apply, delete: effect.delete, status: undefined, events: [] };
  try {
    await executePlan(ctx, OrderBook, book, plan, { ...planSettings, rivals: [] });
  } catch (error) {
    const rejection = rejectionBy(error);
    if (rejection === undefined) throw error;
    const note = `Cannot update the Backup records. Backups themselves are not affected. ${rejection.message}`;
    ctx.event(book, { type: 'Warning', reason: 'BackupRecordRejected', action: 'Backup', note });
  }
}
