import type { OrderBook } from '@sluice/api';
import {
  bookRequests,
  currentTimeline,
  isLossAccepted,
  isRestored,
  leaderDirectives,
  leaderReport,
  MAX_TIMELINE,
  memberReport,
  ordinalOf,
  podOf,
  reportedTimeline,
  type ValuesOf,
} from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import { truncateMessage } from '../../sanitize-text.ts';
import { formerTargetOf } from '../backup/target-change.ts';
import { awaitedHistory } from '../lifecycle/records.ts';
import { claimName, historyUid } from '../names.ts';
import type { Effective, EffectiveBook } from '../observed.ts';
import { isIrrevocable } from '../transition/state.ts';
import { hasForeignLog, hasOwnLog } from './foreign-volumes.ts';
import { isNumber } from './members.ts';

// The members stop by themselves when data is missing. The operator explains the stop and relays a user's decision to continue.
// See docs/development/decisions/0037-data-loss-detection.md.

/** Velero sets this label on every object that it restores. */
const VELERO_RESTORE_LABEL = 'velero.io/restore-name';

/** Whether an order book has lost data, and the timeline and Lease annotations that follow from that. */
export interface DataState {
  /** Why the book does not serve. Undefined if no data is missing. */
  readonly stop: { readonly reason: string; readonly message: string } | undefined;
  /** With the reason `DataLost`: the last command that the volumes hold. */
  readonly lostAfter?: bigint | undefined;
  readonly timeline: number;
  /** The operator's annotations for the leader Lease. */
  readonly annotations: Readonly<Record<string, string>>;
}

type Directives = ValuesOf<typeof leaderDirectives>;
type Inputs = Pick<Effective, 'book' | 'lease' | 'members' | 'claims' | 'statefulSet' | 'backup'>;

interface Loss {
  readonly reason: 'DataLost' | 'QuorumLost' | 'RestoreUnverified';
  /** A description of how the data was lost, in full sentences. */
  readonly cause: string;
  /** A description of what happens if a user accepts the data loss. Undefined while the loss cannot be accepted. */
  readonly outcome: string | undefined;
  /** The ID of the surviving member from whose log the order book would continue. */
  readonly survivor?: string;
  readonly lostAfter?: bigint;
  /** The last command that the surviving member has applied. */
  readonly survivorSequence?: bigint;
}

const LOST_DURING_RESTORE = {
  cause: 'The first volume was lost just after the restore or promotion, and may have held the first new orders.',
  outcome: 'continue from the restored backups again',
};

/** Detects lost data and checks whether a user has accepted the loss. Has no side effects. */
export function assessData(inputs: Inputs): DataState {
  const observed = withoutRemovedMembers(inputs);
  const { book, lease, members } = observed;
  const leader = lease?.metadata.annotations;
  const timeline = Math.max(currentTimeline(leader), book.status?.timeline ?? 1);
  const stored = book.status?.sequence;
  const known = leaderReport.read(lease).sequence ?? (isNumber(stored) ? BigInt(stored) : undefined);
  const acknowledged = known ?? 0n;
  // The volumes of a standby or an unfinished restore must not start an empty order book.
  const awaited = known === undefined ? awaitedHistory(observed) : undefined;
  const restored = lease !== undefined && isRestored(lease.metadata) ? lease : undefined;
  const history = backupHistory(observed, timeline);
  const directives: Directives = {
    // Copy the last acknowledged sequence number from the status to a leader Lease without a report, so that a recreated
    // Lease keeps it.
    expectedSequence: leaderReport.has(lease, 'sequence') ? undefined : awaited === undefined ? known : 1n,
    isRestored: known === undefined && isRestoredWithoutLease(book) ? true : undefined,
    history,
  };
  const annotations = leaderDirectives.write(directives);
  const chosen = leaderDirectives.read(lease).survivor;
  // A user's acceptance of recovery from one surviving member no longer applies if that member is lost too.
  const isStillAccepted =
    isLossAccepted(leader) && (chosen === undefined || members.some((one) => idOf(one) === chosen));
  if (isStillAccepted) return accepted(timeline, chosen, directives);
  const found = lostVoters(observed) ?? shortVolume(book, lease, acknowledged, restored !== undefined);
  if (found === undefined) return { stop: undefined, timeline, annotations };
  const isRestoring = known === undefined && book.spec.bootstrap !== undefined;
  const loss = isRestoring ? { ...found, ...LOST_DURING_RESTORE } : unlessArchived(found, observed, timeline);
  const { uid = '' } = restored?.metadata ?? {};
  // The same backup can be restored twice, so the incident of a restore also names the Lease.
  const incident = [timeline, acknowledged, ...(restored === undefined ? [] : [uid.slice(0, 8)])].join('-');
  const { confirmRestore, acceptDataLoss } = bookRequests.read(book);
  if (loss.reason === 'RestoreUnverified' && confirmRestore === incident) {
    return { stop: undefined, timeline, annotations: leaderDirectives.write({ ...directives, confirmedRestore: uid }) };
  }
  const isBeingReplaced = isIrrevocable(book.state) && !isRestoring;
  if (loss.outcome !== undefined && acceptDataLoss === incident && !isBeingReplaced) {
    return accepted(Math.min(timeline + 1, MAX_TIMELINE), loss.survivor, directives);
  }
  const source = restored === undefined ? historyUid(book, timeline) : history;
  const ofData =
    awaited === undefined ? [loss.cause, ...waysToRestore(observed, loss, source)] : [neverFilled(book, awaited)];
  const advice = isRestoring ? [loss.cause] : ofData;
  const message = truncateMessage([...advice, ...waysToContinue(book, loss, incident)].join(' '));
  return { stop: { reason: loss.reason, message }, lostAfter: loss.lostAfter, timeline, annotations };
}

/** Continuing with less than the backups hold would forget acknowledged withdrawals and revocations. */
function unlessArchived(loss: Loss, { book }: Inputs, timeline: number): Loss {
  const { uid, lastSequence } = book.status?.backup ?? {};
  const kept = loss.lostAfter ?? loss.survivorSequence;
  const hasBackups = book.spec.backup !== undefined && uid === historyUid(book, timeline) && isNumber(lastSequence);
  if (!hasBackups || kept === undefined || BigInt(lastSequence) <= kept) return loss;
  const cause = `${loss.cause} The backups reach command ${lastSequence}. Only if they cannot be restored, remove spec.backup to accept the loss.`;
  return { ...loss, cause, outcome: undefined };
}

/** A member that was scaled away leaves its Lease behind, but has no pod from which the order book could continue. */
function withoutRemovedMembers(inputs: Inputs): Inputs {
  const { book, statefulSet, members } = inputs;
  const pods = Math.max(book.spec.replicas, statefulSet?.spec?.replicas ?? 0);
  const isKept = ({ metadata }: Lease): boolean => (ordinalOf(book.metadata.name, metadata.name) ?? 0) < pods;
  return { ...inputs, members: members.filter(isKept) };
}

/** A book with `spec.bootstrap` or in a transition gets its data from backups, and has no leader report until then. */
function isRestoredWithoutLease({ metadata, spec, state }: EffectiveBook): boolean {
  return (
    metadata.labels?.[VELERO_RESTORE_LABEL] !== undefined && spec.bootstrap === undefined && state.step === 'Steady'
  );
}

/**
 * Returns the UID of the backup history that has the commands which the leader Lease reports. A restored OrderBook has a
 * new UID, so the recorded value is kept until a leader reports again.
 */
function backupHistory({ book, lease }: Inputs, timeline: number): string | undefined {
  const uid = lease?.metadata.uid;
  if (book.spec.backup === undefined || uid === undefined) return undefined;
  if (leaderReport.read(lease).leaseUid === uid) return historyUid(book, timeline);
  return leaderDirectives.read(lease).history;
}

function accepted(timeline: number, survivor: string | undefined, others: Directives): DataState {
  const annotations = leaderDirectives.write({ ...others, acceptedTimeline: timeline, survivor });
  const message = `The data loss was accepted. Starting timeline ${timeline}${survivor === undefined ? '' : ` from member ${survivor}`}.`;
  return { stop: { reason: 'DataLossAccepted', message }, timeline, annotations };
}

/** Returns the loss if a member has reported that its volume ends, or may end, before the last acknowledged command. */
function shortVolume(
  { metadata: { name } }: OrderBook,
  lease: Lease | undefined,
  acknowledged: bigint,
  wasRestored: boolean,
): Loss | undefined {
  const { pod = '', sequence: found = 0n } = leaderReport.read(lease).found ?? {};
  const ordinal = ordinalOf(name, pod);
  if (ordinal === undefined) return undefined;
  const content = found === 0n ? 'is empty' : `ends at command ${found}`;
  const outcome = found === 0n ? 'start over with an empty order book' : `continue from command ${found}`;
  if (wasRestored && found >= acknowledged) {
    return {
      reason: 'RestoreUnverified',
      cause: `The order book was restored from a cluster backup and may lack later orders. Volume ${claimName(name, ordinal)} ${content}.`,
      outcome: `accept the loss and ${outcome}`,
    };
  }
  return {
    reason: 'DataLost',
    cause: `Volume ${claimName(name, ordinal)} ${content}, but the order book acknowledged at least ${acknowledged} commands.`,
    outcome,
    lostAfter: found,
  };
}

/** Returns the loss if so many Raft voters have lost their volumes that no majority can form. */
function lostVoters({ book, lease, members }: Inputs): Loss | undefined {
  const { name } = book.metadata;
  const voters = votersIn(lease, members).filter((id) => ordinalOf(name, podOf(id)) !== undefined);
  const lost = voters.filter((voter) => members.some((member) => replaces(member, voter)));
  if (lost.length === 0 || lost.length * 2 < voters.length) return undefined;
  const lostPods = new Set(lost.map(podOf));
  const volumes = [...lostPods].map((pod) => claimName(name, ordinalOf(name, pod) ?? 0)).join(', ');
  const holders = members.filter(hasOwnLog);
  if (holders.length === 0) {
    const content = members.some(hasForeignLog) ? 'empty or foreign' : 'empty';
    const cause = `No member has the order book’s data: ${volumes} ${lostPods.size === 1 ? 'is' : 'are'} ${content}.`;
    return { reason: 'DataLost', cause, outcome: 'start over with an empty order book', lostAfter: 0n };
  }
  const cause = `${lost.length} of ${voters.length} voting members lost their volumes (${volumes}).`;
  const silent = holders
    .filter((member) => memberReport.read(member).logPosition === undefined)
    .map(({ metadata }) => metadata.name);
  const best = holders.toSorted(byPosition).at(-1);
  const survivor = best && idOf(best);
  if (silent.length > 0 || survivor === undefined) {
    const waiting = `Recovery from a survivor must wait until ${silent.join(', ')} reports its log position.`;
    return { reason: 'QuorumLost', cause: `${cause} ${waiting}`, outcome: undefined };
  }
  const outcome = `continue from ${best?.metadata.name}, which may lack the latest orders`;
  return { reason: 'QuorumLost', cause, outcome, survivor, survivorSequence: memberReport.read(best).sequence ?? 0n };
}

/** Returns the member IDs of the voters. */
function votersIn(lease: Lease | undefined, members: readonly Lease[]): readonly string[] {
  const { voterIds, first } = leaderReport.read(lease);
  // Ignore a voter list from an earlier timeline. The first leader after an accepted data loss reports its sequence
  // number and its voters in separate writes.
  if ((voterIds?.timeline ?? 1) < reportedTimeline(lease?.metadata.annotations)) return [];
  if (voterIds !== undefined) return voterIds.ids;
  if (first !== undefined) return [first];
  // The Lease is newer than the volumes, for example because the OrderBook was deleted and applied again.
  return memberReport.read(members.toSorted(byPosition).at(-1)).knownVoters ?? [];
}

/** Whether the pod of `voter` now runs on another volume. */
function replaces(member: Lease, voter: string): boolean {
  const id = idOf(member);
  return member.metadata.name === podOf(voter) && id !== undefined && id !== voter;
}

function waysToRestore(observed: Inputs, loss: Loss, history: string | undefined): string[] {
  const { metadata, spec, status } = observed.book;
  if (spec.backup === undefined) return [];
  const former = formerTargetOf(observed);
  if (former !== undefined && status?.backup === undefined)
    return [
      `The backup target was changed, and has no backups. Set spec.backup.target back to ${former} to restore those there.`,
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
  return `Volume ${claimName(metadata.name, 0)} is empty, because it was waiting for the data of ${folder}. To continue as a standby, delete this OrderBook and its PersistentVolumeClaims, and apply it with spec.bootstrap.recovery: ${source}, plus the target and encryption of those backups. Without standby, it becomes a second primary with a copy of that data.`;
}

function waysToContinue(
  { metadata: { name, namespace } }: OrderBook,
  { reason, outcome }: Loss,
  incident: string,
): string[] {
  const annotate = (request: 'confirmRestore' | 'acceptDataLoss'): string =>
    `kubectl -n ${namespace} annotate ob ${name} ${bookRequests.keyOf(request)}=${incident} --overwrite`;
  return [
    ...(reason === 'RestoreUnverified' ? [`If no order is missing, run "${annotate('confirmRestore')}".`] : []),
    ...(outcome === undefined ? [] : [`To ${outcome}, run: ${annotate('acceptDataLoss')}`]),
  ];
}

function idOf(member: Lease): string | undefined {
  return memberReport.read(member).id;
}

/** Raft's order of logs: the later term wins, then the longer log. */
function byPosition(a: Lease, b: Lease): number {
  const { term: aTerm = 0, index: aIndex = 0 } = memberReport.read(a).logPosition ?? {};
  const { term: bTerm = 0, index: bIndex = 0 } = memberReport.read(b).logPosition ?? {};
  return aTerm - bTerm || aIndex - bIndex;
}
