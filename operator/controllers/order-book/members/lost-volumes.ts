import type { BookStop } from '@sluice/api';
import { isRestored, leaderReport, memberReport, ordinalOf, podOf, reportedTimeline } from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import type { Observed } from '../observed.ts';
import { claimName } from '../spec/names.ts';
import { hasForeignLog, hasOwnLog } from './foreign-volumes.ts';

// The members stop by themselves when data is missing. These functions find the loss in their reports.
// See docs/development/decisions/0037-data-loss-detection.md.

/** A loss that stops the members. With `DataLossAccepted`, a user has decided to continue, and they have yet to. */
export interface DataLoss extends BookStop {
  readonly kind: Loss['kind'] | 'DataLossAccepted';
  readonly lostAfter?: Loss['lostAfter'];
  readonly survivorSequence?: Loss['survivorSequence'];
}

export interface Loss {
  readonly kind: 'DataLost' | 'QuorumLost' | 'RestoreUnverified';
  /** A description of how the data was lost, in full sentences. */
  readonly cause: string;
  readonly canAccept: boolean;
  /** A description of what happens if a user accepts the loss. */
  readonly outcome: string;
  /** The ID of the surviving member from whose log the order book would continue. */
  readonly survivor?: string;
  /** With `DataLost`: the last command that the volumes hold. */
  readonly lostAfter?: bigint | undefined;
  /** The last command that the surviving member has applied. */
  readonly survivorSequence?: bigint | undefined;
}

/** Returns the loss if a member has reported that its volume ends, or may end, before the last acknowledged command. */
export function findShortVolume({ book, lease }: Observed, acknowledged: bigint): Loss | undefined {
  const { pod = '', sequence: found = 0n } = leaderReport.read(lease).found ?? {};
  if (ordinalOf(book.metadata.name, pod) === undefined) return undefined;
  const volume = `Volume ${claimName(pod)} ${found === 0n ? 'is empty' : `ends at command ${found}`}`;
  const outcome = found === 0n ? 'start over with an empty order book' : `continue from command ${found}`;
  if (lease !== undefined && isRestored(lease.metadata) && found >= acknowledged) {
    const cause = `The order book was restored from a cluster backup and may lack later orders. ${volume}.`;
    return { kind: 'RestoreUnverified', cause, canAccept: true, outcome: `accept the loss and ${outcome}` };
  }
  const cause = `${volume}, but the order book had reached sequence number ${acknowledged} or later.`;
  return { kind: 'DataLost', cause, canAccept: true, outcome, lostAfter: found };
}

/** Returns the members' Leases. A member that was scaled away leaves its Lease behind, but has no pod to continue from. */
export function remainingMembers({ book, statefulSet, members }: Observed): Lease[] {
  const pods = Math.max(book.spec.replicas, statefulSet?.spec?.replicas ?? 0);
  return members.filter(({ metadata }) => (ordinalOf(book.metadata.name, metadata.name) ?? 0) < pods);
}

/** Returns the loss if so many Raft voters have lost their volumes that no majority can form. */
export function findLostVoters(observed: Observed): Loss | undefined {
  const { book, lease } = observed;
  const members = remainingMembers(observed);
  const { name } = book.metadata;
  const voters = votersIn(lease, members).filter((id) => ordinalOf(name, podOf(id)) !== undefined);
  const lost = voters.filter((voter) => members.some((member) => replaces(member, voter)));
  if (lost.length === 0 || lost.length * 2 < voters.length) return undefined;
  const lostPods = new Set(lost.map(podOf));
  const volumes = [...lostPods].map(claimName).join(', ');
  const holders = members.filter(hasOwnLog);
  if (holders.length === 0) {
    const content = members.some(hasForeignLog) ? 'empty or foreign' : 'empty';
    const cause = `No member has the order book’s data: ${volumes} ${lostPods.size === 1 ? 'is' : 'are'} ${content}.`;
    return { kind: 'DataLost', cause, canAccept: true, outcome: 'start over with an empty order book', lostAfter: 0n };
  }
  const cause = `${lost.length} of ${voters.length} voting members lost their volumes (${volumes}).`;
  const silent = holders
    .filter((member) => memberReport.read(member).logPosition === undefined)
    .map(({ metadata }) => metadata.name);
  const best = holders.toSorted(byPosition).at(-1);
  const survivor = best && memberIdOf(best);
  const outcome = `continue from ${best?.metadata.name}, which may lack the latest orders`;
  if (silent.length > 0 || survivor === undefined) {
    const waiting = `Recovery from a survivor must wait until ${silent.join(', ')} reports its log position.`;
    return { kind: 'QuorumLost', cause: `${cause} ${waiting}`, canAccept: false, outcome };
  }
  const survivorSequence = memberReport.read(best).sequence ?? 0n;
  return { kind: 'QuorumLost', cause, canAccept: true, outcome, survivor, survivorSequence };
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
  const id = memberIdOf(member);
  return member.metadata.name === podOf(voter) && id !== undefined && id !== voter;
}

export function memberIdOf(member: Lease): string | undefined {
  return memberReport.read(member).id;
}

/** Raft's order of logs: the later term wins, then the longer log. */
function byPosition(a: Lease, b: Lease): number {
  const { term: aTerm = 0, index: aIndex = 0 } = memberReport.read(a).logPosition ?? {};
  const { term: bTerm = 0, index: bIndex = 0 } = memberReport.read(b).logPosition ?? {};
  return aTerm - bTerm || aIndex - bIndex;
}
