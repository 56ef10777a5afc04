import { Backup, objectStoreUrl } from '@sluice/api';
import { backupDirectives, bookRequests, leaderDirectives, ordinalOf, preRestoreBackupName } from '@sluice/contract';
import { type ConditionInput, Lease, PersistentVolumeClaim, type PlannedDelete } from '@sluice/runtime';
import { truncateMessage } from '../../sanitize-text.ts';
import type { SyncBackupRecords } from '../backup/backup-records.ts';
import { ignoredHistoryOf } from '../backup/ownership.ts';
import { bookChild, bookLabels, claimName } from '../names.ts';
import type { Effective, EffectiveBook, Observed } from '../observed.ts';
import { runsPreviousRelease } from '../previous-release.ts';
import { claimsToReplace } from '../volumes/replacement.ts';
import { restoreCheckOf } from './reports.ts';
import { isCommitted, storedPhase } from './state.ts';
import type { Step } from './step.ts';

// What the stored state means for the rest of the plan.

/** The operator's annotations for the leader Lease and for the backup Lease. */
export function transitionAnnotations(book: EffectiveBook): Record<'leader' | 'backup', Record<string, string>> {
  const { state } = book;
  const { restore, removeFence: removedFence } = bookRequests.read(book);
  const ignoredHistory = ignoredHistoryOf(book);
  if (state.step === 'Steady' || isCommitted(state))
    return { leader: {}, backup: backupDirectives.write({ ignoredHistory, removedFence }) };
  const directives =
    state.step === 'Closing'
      ? { close: state.replaces, mayUndo: restore?.force }
      : { restoreCheck: restoreCheckOf({ book }, state) };
  return {
    leader: state.step === 'Checking' ? {} : leaderDirectives.write({ pause: state.id }),
    backup: backupDirectives.write({ ...directives, ignoredHistory, removedFence }),
  };
}

/** Requests the Backup of the state before a restore. */
export function requestSnapshot({ book, backup }: Observed, { next, needsSnapshot }: Step): SyncBackupRecords[] {
  if (next.step === 'Steady' || needsSnapshot !== true) return [];
  const name = preRestoreBackupName(book.metadata.name, next.id);
  if (backup.resources.some(({ metadata }) => metadata.name === name)) return [];
  const spec = { orderBookName: book.metadata.name };
  const object: Backup = { apiVersion: book.apiVersion, kind: Backup.kind, metadata: bookChild(book, name), spec };
  return [{ kind: 'SyncBackupRecords', apply: [{ resource: Backup, object, once: true }], delete: [] }];
}

/**
 * Returns the claims that a transition deletes. An object store can expire the backups at any time, so a restore from one
 * keeps the first claim, whose data the init container replaces once it has the new data. A backup volume expires
 * nothing, and may be attached to another node than that claim.
 */
export function obsoleteClaims(observed: Effective): readonly PersistentVolumeClaim[] {
  const { book } = observed;
  const claims = observed.claims.filter((claim) => !isLeftover(book, claim));
  const isRestore = book.state.step !== 'Steady' && book.state.type === 'Restore';
  if (!isRestore || objectStoreUrl(book.spec.backup?.target) === undefined || runsPreviousRelease(book)) return claims;
  // The restore is how a single member moves to a volume that the spec asks for.
  const outdated = book.spec.replicas === 1 ? claimsToReplace(observed) : [];
  const isKept = (claim: PersistentVolumeClaim): boolean =>
    claim.metadata.name === claimName(book.metadata.name, 0) &&
    claim.metadata.deletionTimestamp === undefined &&
    !outdated.includes(claim);
  return claims.filter((claim) => !isKept(claim));
}

/**
 * Whether an earlier resource of this name left the claim, and no member uses it. It may have the last copy of commands
 * that were never archived, and the ID of its log keeps it from joining.
 */
function isLeftover(book: EffectiveBook, { metadata }: PersistentVolumeClaim): boolean {
  const isUnused = (ordinalOf(`data-${book.metadata.name}`, metadata.name) ?? 0) >= Math.max(1, book.spec.replicas);
  const isOlder = Date.parse(metadata.creationTimestamp ?? '') < Date.parse(book.metadata.creationTimestamp ?? '');
  return isUnused && isOlder && !runsPreviousRelease(book);
}

/** Returns the claims, and the Leases that describe their data, once no pod can write to either. */
export function obsoleteData(observed: Effective): PlannedDelete[] {
  const { book, statefulSet, pods, lease, members, backup, isClassMissing } = observed;
  const isStopped = [statefulSet, backup.statefulSet].every((set) => !set?.spec?.replicas && !set?.status?.replicas);
  if (statefulSet === undefined || !isStopped || pods.length > 0 || isClassMissing === true) return [];
  const belongs = { through: statefulSet, labels: bookLabels(book.metadata.name) };
  return [
    ...obsoleteClaims(observed).map((object) => ({ resource: PersistentVolumeClaim, object, belongs })),
    ...[lease, backup.lease, ...members].flatMap((object) => (object === undefined ? [] : { resource: Lease, object })),
  ].filter(({ object }) => object.metadata.deletionTimestamp === undefined);
}

export function transitioning({ next, explanation }: Step): ConditionInput | undefined {
  if (explanation === undefined) return undefined;
  const { reason, message } = explanation;
  const status = next.step !== 'Steady' && reason === storedPhase(next) ? 'True' : 'False';
  return { type: 'Transitioning', status, reason, message: truncateMessage(message) };
}
