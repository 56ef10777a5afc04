import type { OrderBook } from '@sluice/api';
import {
  bookRequests,
  currentTimeline,
  isLossAccepted,
  isRestored,
  leaderDirectives,
  leaderReport,
  MAX_TIMELINE,
  memberName,
} from '@sluice/contract';
import type { Explanation } from '../../framework/checks.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Model } from '../assess.ts';
import { conflictOf, explainConflict } from '../backup/history-conflict.ts';
import { formerTargetOf } from '../backup/target-change.ts';
import { foreignVolumes } from '../members/foreign-volumes.ts';
import { isNumber, lastSequenceOf } from '../members/leader-report.ts';
import {
  type DataLoss,
  findLostVoters,
  findShortVolume,
  type Loss,
  memberIdOf,
  remainingMembers,
} from '../members/lost-volumes.ts';
import { podProblem } from '../members/pods.ts';
import { inheritedSequence, VELERO_RESTORE_LABEL } from '../members/predecessor.ts';
import type { Effective, Observed } from '../observed.ts';
import { claimName, historyUid } from '../spec/names.ts';
import { isIrrevocable } from '../transition/transition.ts';
import { awaitedHistory } from '../volumes/claims.ts';
import type { DataState, Evidence, Phase } from './state.ts';

// DataLost: the volumes lack acknowledged commands, or may. The members stop by themselves. The operator explains the
// stop, and relays a user's decision to continue.

/** What the volumes must hold. */
interface Expectation {
  readonly timeline: number;
  /** The last acknowledged command. Undefined if the order book has never served. */
  readonly sequence: bigint | undefined;
  /** Whether `sequence` is that of a deleted predecessor, whose commands the backups of this order book cannot have. */
  readonly isInherited: boolean;
  /** The history that a standby or an unfinished restore was waiting for. Its volumes must not start an empty book. */
  readonly awaited: string | undefined;
  /** The UID of the leader Lease, if a cluster backup has restored that. */
  readonly restoredLease: string | undefined;
}

const LOST_DURING_RESTORE = {
  cause: 'The first volume was lost just after the restore or promotion, and may have held the first new orders.',
  outcome: 'continue from the restored backups again',
};

export function detectDataLost(_: Model, { data: { loss } }: Evidence): Phase | undefined {
  return loss && { phase: 'DataLost', loss };
}

/** Detects lost data, and checks whether a user has accepted the loss. */
export function assessData(observed: Effective): DataState {
  const { book, lease } = observed;
  const expected = expectationOf(observed);
  const { timeline, sequence = 0n, restoredLease } = expected;
  const directives = directivesFor(observed, expected);
  const { survivor } = leaderDirectives.read(lease);
  // A user's acceptance of recovery from one surviving member no longer applies if that member is lost too.
  const hasSurvivor = survivor === undefined || remainingMembers(observed).map(memberIdOf).includes(survivor);
  if (isLossAccepted(lease?.metadata.annotations) && hasSurvivor) return accepted(timeline, survivor, directives);

  const found = findLostVoters(observed) ?? findShortVolume(observed, sequence);
  if (found === undefined) return { loss: undefined, timeline, directives };
  const isRestoring = expected.sequence === undefined && book.restoreFrom !== undefined;
  const loss = isRestoring ? { ...found, ...LOST_DURING_RESTORE } : unlessArchived(found, book, expected);
  // The same backup can be restored twice, so the incident of a restore also names the Lease.
  const incident = [timeline, sequence, restoredLease?.slice(0, 8)].filter((part) => part !== undefined).join('-');
  const { confirmRestore, acceptDataLoss } = bookRequests.read(book);
  if (loss.kind === 'RestoreUnverified' && confirmRestore === incident)
    return { loss: undefined, timeline, directives: { ...directives, confirmedRestore: restoredLease } };
  const isBeingReplaced = isIrrevocable(book.transition) && !isRestoring;
  if (loss.outcome !== undefined && acceptDataLoss === incident && !isBeingReplaced)
    return accepted(Math.min(timeline + 1, MAX_TIMELINE), loss.survivor, directives);

  const cause = isRestoring ? [loss.cause] : describeLoss(observed, loss, expected, directives.history);
  const message = truncateMessage([...cause, ...waysToContinue(book, loss, incident)].join(' '));
  return { loss: { kind: loss.kind, message, lostAfter: loss.lostAfter }, timeline, directives };
}

export function explainDataLost(model: Model, { kind, message }: DataLoss): Explanation {
  // Accepting the loss would not let the order book start while its ownership is in doubt.
  const conflict = conflictOf(model);
  if (conflict !== undefined) return explainConflict(model, conflict);
  const foreign = foreignVolumes(model);
  if (foreign !== undefined) return { reason: kind, message: truncateMessage(`${foreign.message} ${message}`) };
  // Once the loss is accepted, the members should start, so the message also says why one does not.
  const problem = kind === 'DataLossAccepted' ? podProblem(model) : undefined;
  return { reason: kind, message: problem === undefined ? message : truncateMessage(`${message} ${problem.message}`) };
}

function expectationOf(observed: Effective): Expectation {
  const { book, lease } = observed;
  const inherited = inheritedSequence(observed);
  const sequence = inherited ?? lastSequenceOf(observed);
  return {
    timeline: Math.max(currentTimeline(lease?.metadata.annotations), book.status?.timeline ?? 1),
    sequence,
    isInherited: inherited !== undefined,
    awaited: sequence === undefined ? awaitedHistory(observed) : undefined,
    restoredLease: lease !== undefined && isRestored(lease.metadata) ? (lease.metadata.uid ?? '') : undefined,
  };
}

function directivesFor(observed: Effective, expected: Expectation): DataState['directives'] {
  const { book, lease } = observed;
  const required = expected.awaited === undefined ? expected.sequence : 1n;
  // A book that gets its data from backups has no leader report until then, so a missing one means nothing.
  const isFromBackups = book.restoreFrom !== undefined || book.transition !== undefined;
  const isFromVelero = book.metadata.labels?.[VELERO_RESTORE_LABEL] !== undefined;
  return {
    // A recreated Lease has no report, and gets the last acknowledged sequence number from the status.
    expectedSequence: leaderReport.has(lease, 'sequence') ? undefined : required,
    isRestored: (expected.sequence === undefined && isFromVelero && !isFromBackups) || undefined,
    history: expected.isInherited ? undefined : backupHistory(observed, expected.timeline),
  };
}

/**
 * Returns the UID of the backup history that has the commands which the leader Lease reports. A restored OrderBook has a
 * new UID, so the recorded value is kept until a leader reports again.
 */
function backupHistory({ book, lease }: Observed, timeline: number): string | undefined {
  const uid = lease?.metadata.uid;
  if (book.spec.backup === undefined || uid === undefined) return undefined;
  if (leaderReport.read(lease).leaseUid === uid) return historyUid(book, timeline);
  return leaderDirectives.read(lease).history;
}

function accepted(timeline: number, survivor: string | undefined, others: DataState['directives']): DataState {
  const message = `The data loss was accepted. Starting timeline ${timeline}${survivor === undefined ? '' : ` from member ${survivor}`}.`;
  const directives = { ...others, acceptedTimeline: timeline, survivor };
  return { loss: { kind: 'DataLossAccepted', message }, timeline, directives };
}

/** Continuing with less than the backups hold would forget acknowledged withdrawals and revocations. */
function unlessArchived(loss: Loss, book: OrderBook, { timeline, isInherited }: Expectation): Loss {
  const { uid, lastSequence } = book.status?.backup ?? {};
  const kept = loss.lostAfter ?? loss.survivorSequence;
  const hasBackups = book.spec.backup !== undefined && uid === historyUid(book, timeline) && isNumber(lastSequence);
  if (!hasBackups || isInherited || kept === undefined || BigInt(lastSequence) <= kept) return loss;
  const cause = `${loss.cause} The backups reach command ${lastSequence}. Only if they cannot be restored, remove spec.backup to accept the loss.`;
  return { ...loss, cause, outcome: undefined };
}

function describeLoss(observed: Effective, loss: Loss, expected: Expectation, recorded: string | undefined): string[] {
  const { book, predecessor } = observed;
  if (expected.awaited !== undefined) return [neverFilled(book, expected.awaited)];
  if (!expected.isInherited) {
    const history = expected.restoredLease === undefined ? historyUid(book, expected.timeline) : recorded;
    return [loss.cause, ...waysToRestore(observed, loss, history)];
  }
  if (loss.kind !== 'DataLost') return [loss.cause];
  const { target } = predecessor?.facts ?? {};
  const backups = target === undefined ? '' : ` Its backups were in ${target}; spec.bootstrap.recovery restores them.`;
  return [`An earlier OrderBook had this name.${backups}`, loss.cause];
}

function waysToRestore(observed: Observed, loss: Loss, history: string | undefined): string[] {
  const { metadata, spec, status } = observed.book;
  if (spec.backup === undefined) return [];
  const former = formerTargetOf(observed);
  if (former !== undefined && status?.backup === undefined)
    return [
      'The backup target was changed, and has no backups.',
      `Set spec.backup.target back to ${former} to restore those there.`,
    ];
  const { name, namespace } = metadata;
  const { uid, lastSequence = '0' } = status?.backup ?? {};
  const isArchived =
    loss.lostAfter !== undefined && uid === history && isNumber(lastSequence) && BigInt(lastSequence) >= loss.lostAfter;
  const source = `{orderBookName: ${name}, uid: ${history ?? '<UID from "sluice-orderbook backups list">'}}`;
  const asNewBook = `apply a new OrderBook with spec.bootstrap.recovery: ${source}.`;
  if (!isArchived) return [`To restore the backups, ${asNewBook}`];
  const inPlace = `kubectl sluice backup restore ${name} -n ${namespace} --in-place --to-sequence ${lastSequence}`;
  return [`To restore the backups, run "${inPlace}", or ${asNewBook}`];
}

function neverFilled({ metadata }: OrderBook, folder: string): string {
  const [namespace, name, uid] = folder.split('/');
  const source = `{standby: true, namespace: ${namespace}, orderBookName: ${name}${uid ? `, uid: ${uid}` : ''}}`;
  return `Volume ${claimName(memberName(metadata.name, 0))} is empty, because it was waiting for the data of ${folder}. To continue as a standby, delete this OrderBook and its PersistentVolumeClaims, and apply it with spec.bootstrap.recovery: ${source}, plus the target and encryption of those backups. Without standby, it becomes a second primary with a copy of that data.`;
}

function waysToContinue(book: OrderBook, { kind, outcome }: Loss, incident: string): string[] {
  const { name, namespace } = book.metadata;
  const annotate = (request: 'confirmRestore' | 'acceptDataLoss'): string =>
    `kubectl -n ${namespace} annotate ob ${name} ${bookRequests.keyOf(request)}=${incident} --overwrite`;
  return [
    ...(kind === 'RestoreUnverified' ? [`If no order is missing, run "${annotate('confirmRestore')}".`] : []),
    ...(outcome === undefined ? [] : [`To ${outcome}, run: ${annotate('acceptDataLoss')}`]),
  ];
}
