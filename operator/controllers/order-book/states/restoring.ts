import type { OrderBook } from '@sluice/api';
import { bookRequests, claimRecords, currentHistory, memberName, parseJson } from '@sluice/contract';
import type { PersistentVolumeClaim } from '@sluice/runtime';
import type { Rejection } from '../../framework/acceptance.ts';
import type { Model } from '../assess.ts';
import { type Restored, restoredIn, restorePlace, sourceDigest } from '../backup/restore-source.ts';
import { hasRecoverContainer, isTerminating, named, recoverContainerOf } from '../members/pods.ts';
import type { Effective, EffectiveBook } from '../observed.ts';
import { proceed, type TransitionProgress } from '../transition/progress.ts';
import type { TransitionRequest } from '../transition/request-annotations.ts';
import type { Committed } from '../transition/transition.ts';
import type { Evidence, Phase, Recovery } from './state.ts';

// Restoring: the first member starts alone, after the recover container has restored its data directory. The source is
// `spec.bootstrap.recovery`, or that of a transition in its last step, Recovering.

export function detectRestoring(_: Model, { recovery }: Evidence): Phase | undefined {
  return recovery.isRunning ? { phase: 'Restoring' } : undefined;
}

export function assessRecovery(model: Model): Recovery {
  const { book, statefulSet, pods, claims, report } = model;
  const recorded = book.status?.recovery?.phase === 'Completed' ? book.status.recovery : undefined;
  if (book.restoreFrom === undefined) return { isRunning: false, status: recorded };
  const container = recoverContainerOf(named(pods, memberName(book.metadata.name, 0)));
  const ended = container?.state?.terminated;
  const result = ended?.exitCode === 0 ? restoredIn(parseJson(ended.message)) : undefined;
  // A restore in place keeps the first claim, with the stamp of an earlier restore.
  const isInPlace = book.transition?.step === 'Recovering';
  const stamped = isInPlace ? undefined : claims.map((claim) => stampOf(book, claim)).find((one) => one !== undefined);
  const restored = recorded ?? result ?? stamped;
  const completed = { ...restored, phase: 'Completed' } as const;
  const hasServed = report !== undefined || book.status?.sequence !== undefined;
  const hasContainer = hasRecoverContainer(statefulSet);
  const awaitsStatus = hasContainer && recorded === undefined && result !== undefined;
  // The StatefulSet of an order book that is restored in place exists before it gets the recover container.
  const hasLeftRestore = !hasContainer && !isInPlace;
  const isDone = hasServed || (statefulSet === undefined ? stamped !== undefined : hasLeftRestore);
  if (isDone && !awaitsStatus) {
    const { phase: _, ...facts } = completed;
    const stamp = JSON.stringify({ request: sourceDigest(book), ...facts });
    return { isRunning: false, status: completed, stamp: hasServed ? stamp : undefined };
  }
  const rejection = volumeInUse(model) ?? noTarget(model);
  const exitCode = (ended ?? container?.lastState?.terminated)?.exitCode ?? 0;
  const phase = rejection === undefined && exitCode === 0 ? 'Restoring' : 'Failed';
  return { isRunning: true, rejection, status: restored === undefined ? { phase } : completed, awaitsStatus };
}

export function recovering(current: Committed): TransitionProgress {
  const action = current.type === 'Restore' ? 'Restoring from' : 'Following the order book that was backed up to';
  return proceed({ ...current, step: 'Recovering' }, `${action} ${current.source.folder}.`);
}

/** A failing restore can be pointed at another target. That takes a new timeline, so that the request is not repeated. */
export function advanceRecovering(
  book: OrderBook,
  current: Committed,
  request?: TransitionRequest,
): TransitionProgress {
  if (current.type !== 'Restore' || book.status?.recovery?.phase !== 'Failed') return recovering(current);
  if (request?.type === 'Restore' && request.dryRun !== true)
    return recovering({ ...current, source: request.source, timeline: current.timeline + 1 });
  // The original request names the history that is already replaced, so the message gives the whole annotation.
  const { folder, ...target } = current.source;
  const annotation = JSON.stringify({ replaces: currentHistory(book), uid: folder.split('/').at(-1), ...target });
  const message = `The restore from ${folder} has failed, and is retried. The Ready condition has the cause. To choose another target, set the annotation ${bookRequests.keyOf('restore')} to ${annotation} with that target. An earlier value of "replaces" has no effect.`;
  return proceed(current, message);
}

/** Returns the restore result recorded on the claim, if it matches the restore request in `book`. */
function stampOf(book: EffectiveBook, claim: PersistentVolumeClaim): Restored | undefined {
  const stamp = parseJson(claimRecords.read(claim).restoredFrom) as { readonly request?: unknown } | null | undefined;
  if (isTerminating(claim) || stamp?.request !== sourceDigest(book)) return undefined;
  return restoredIn(stamp) ?? {};
}

function volumeInUse({ book: { metadata, restoreFrom }, statefulSet, claims }: Effective): Rejection | undefined {
  if (statefulSet !== undefined) return undefined;
  // The init container verifies that a volume which was waiting for its data is still empty.
  if (claims.every((claim) => claimRecords.read(claim).awaitedHistory !== undefined)) return undefined;
  const names = claims.map((claim) => claim.metadata.name).join(', ');
  // The CRD does not let a standby lose its bootstrap before a promotion.
  const remedy =
    restoreFrom?.standby === true
      ? 'delete this OrderBook and apply it without spec.bootstrap, which makes it a primary'
      : 'remove spec.bootstrap';
  const message = `Cannot restore: an earlier OrderBook ${metadata.name} left the PersistentVolumeClaims ${names}. To restore, delete them or choose another name. To continue from their data, ${remedy}.`;
  return { reason: 'VolumeInUse', message };
}

function noTarget(observed: Effective): Rejection | undefined {
  const { book, source } = observed;
  if (restorePlace(observed) !== undefined) return undefined;
  const lack = source === undefined ? 'does not exist in this namespace' : 'has no spec.backup';
  const message =
    book.transition === undefined
      ? `OrderBook ${book.restoreFrom?.orderBookName ?? ''} ${lack}. Set spec.bootstrap.recovery.target to the location of its backups.`
      : 'The order book reads its data from its backups, but spec.backup was removed. Set spec.backup.target back.';
  return { reason: 'NoBackupPlace', message };
}
