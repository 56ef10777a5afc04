import { locationOf, type OrderBook } from '@sluice/api';
import {
  backupDirectives,
  backupName,
  bookRequests,
  leaderDirectives,
  type Successor,
  type ValuesOf,
} from '@sluice/contract';
import type { PlannedApply } from '@sluice/runtime';
import { emptyLease } from '../../children/identity.ts';
import type { Model } from '../assess.ts';
import { keptSnapshots, pendingRequests } from '../backup/backup-resources.ts';
import { ignoredHistoryOf } from '../backup/earlier-history.ts';
import { formerTargetOf, hasAbandonedStandby } from '../backup/target-change.ts';
import { named } from '../members/pods.ts';
import type { Size } from '../members/scaling.ts';
import type { EffectiveBook } from '../observed.ts';
import { bookChild, historyUid, leaseName, memberLeaseNames } from '../spec/names.ts';
import type { Progress } from '../states/state.ts';
import { isCommitted } from '../transition/transition.ts';
import { restoreCheckOf } from '../transition/trial-restore.ts';

// The operator creates the Leases, and gives the pods its directives in their annotations.

export function leaderLease(model: Model, { data, standby }: Progress, size: Size): PlannedApply {
  const { book, nodes, lease } = model;
  // An accepted spec is no consent, because the members may have yet to report the standby that their volumes know of.
  const hasConsent = hasAbandonedStandby(model) || leaderDirectives.read(lease).isBackupRemoved === true;
  const isBackupRemoved = book.spec.backup === undefined && hasConsent;
  const directives = leaderDirectives.write({
    ...memberSettings(book, size),
    isBackupRemoved: isBackupRemoved || undefined,
    ...data.directives,
    ...standby?.directives,
    suspects: nodes.suspectPods,
    pause: pauseOf(book),
  });
  return leaseOf(book, leaseName(book.metadata.name), directives);
}

export function backupLease(model: Model, { data }: Progress): PlannedApply {
  const { book, backup } = model;
  const requests = pendingRequests(backup.resources);
  const directives = backupDirectives.write({
    ...ownershipDirectives(book),
    formerTarget: formerTargetOf(model),
    survivorSequence: data.loss?.survivorSequence,
    keptSnapshots: keptSnapshots(model, historyUid(book, data.timeline)),
    requests: requests.length === 0 ? undefined : requests,
  });
  return leaseOf(book, backupName(book.metadata.name), directives);
}

/**
 * Recreates the missing Leases of an order book with backups whose spec is rejected, because a member sees a fence only
 * through them. The last accepted settings come from their copy on the StatefulSet.
 */
export function lostLeases({ book, statefulSet, lease, members, backup }: Model, { data }: Progress): PlannedApply[] {
  if (book.transition?.step === 'DeletingVolumes') return [];
  const { name } = book.metadata;
  const lost: PlannedApply[] = [];
  if (backup.lease === undefined && backup.statefulSet?.spec?.replicas === 1)
    lost.push(leaseOf(book, backupName(name), backupDirectives.write(ownershipDirectives(book))));
  const settings = leaderDirectives.read(statefulSet);
  if (settings.backupLease === undefined) return lost;
  const directives = leaderDirectives.write({ ...settings, ...data.directives, pause: pauseOf(book) });
  if (lease === undefined) lost.push(leaseOf(book, leaseName(name), directives));
  for (const member of memberLeaseNames(name, statefulSet?.spec?.replicas ?? 0))
    if (named(members, member) === undefined) lost.push(leaseOf(book, member, {}));
  return lost;
}

/** Returns the desired member count and the settings of the backups, if any. */
export function memberSettings(book: EffectiveBook, { members }: Size): ValuesOf<typeof leaderDirectives> {
  const { metadata, spec, status, transition, restoreFrom } = book;
  // A transition replaces the data of the bootstrap, and starts a later timeline.
  const hasInitialData = (status?.timeline ?? 1) === 1 || (transition === undefined && status?.sequence === undefined);
  const isBootstrapped = restoreFrom !== undefined && restoreFrom.standby !== true && hasInitialData;
  return {
    wanted: members,
    backupLease: spec.backup && backupName(metadata.name),
    backupLocation: spec.backup && locationOf(spec.backup.target),
    // The user may remove `spec.bootstrap` afterward.
    isRecovered: (restoreFrom ?? status?.recovery) === undefined ? undefined : true,
    bootstrappedFrom: isBootstrapped ? (restoreFrom.uid ?? status?.recovery?.uid ?? 'unknown') : undefined,
    fenceTimeoutSeconds: spec.backup?.fenceTimeoutSeconds || undefined,
    isFenceTimeoutOff: spec.backup?.fenceTimeoutSeconds === 0 || undefined,
  };
}

function pauseOf({ transition }: EffectiveBook): string | undefined {
  return transition?.step === 'Checking' || isCommitted(transition) ? undefined : transition?.id;
}

/** Relays the user's decisions about the history, and what the stored step of a transition needs from the backup pod. */
function ownershipDirectives(book: EffectiveBook): ValuesOf<typeof backupDirectives> {
  const { transition } = book;
  const { restore, removeFence } = bookRequests.read(book);
  const decisions = { ignoredHistory: ignoredHistoryOf(book), removedFence: removeFence };
  if (transition === undefined) return { ...decisions, promotedFrom: promotedFrom(book) };
  if (isCommitted(transition)) return decisions;
  if (transition.step === 'Closing') return { ...decisions, close: transition.replaces, mayUndo: restore?.force };
  return { ...decisions, restoreCheck: restoreCheckOf(book, transition) };
}

/** Returns where a standby has taken over, while it is on the timeline that it started then. */
function promotedFrom({ metadata, restoreFrom, status }: EffectiveBook): Successor | undefined {
  const { uid, sequence } = status?.recovery ?? {};
  if (restoreFrom?.standby !== true || uid === undefined || (status?.timeline ?? 1) > 1) return undefined;
  const { namespace = metadata.namespace, orderBookName } = restoreFrom;
  return { folder: `${namespace}/${orderBookName}/${uid}`, sequence: Number(sequence) };
}

function leaseOf(book: OrderBook, name: string, annotations: Record<string, string>): PlannedApply {
  return emptyLease({ ...bookChild(book, name), annotations });
}
