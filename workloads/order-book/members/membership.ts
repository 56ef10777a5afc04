import { MAX_VOTERS, podOf } from '@sluice/contract';
import type { AdminRequest, LogStatus } from '../log/replicated/protocol.ts';

/** The state that a member publishes to the other members. */
export interface RegisteredMember {
  /** The StatefulSet ordinal in the name of the member's pod. */
  readonly ordinal: number;
  /** The member ID, which is tied to the volume. A member that loses its volume returns with a new ID. */
  readonly id: string;
  /** The host and port of the member's Raft sidecar. */
  readonly address: string;
  /** False if the volume is empty. */
  readonly hasLog: boolean;
  readonly logId?: string | undefined;
  /** True if the member has found that its log is not that of the order book. */
  readonly hasForeignLog?: true | undefined;
  /** True if the member recently reported that it has caught up with the leader, or nearly so. */
  readonly follows: boolean;
  /** True if the member has not been caught up for longer than a pod restart takes, so it is not expected back soon. */
  readonly isLost: boolean;
  /** The region of the pod's node, or empty if it is unknown. */
  readonly region: string;
  /** Hashes of the member's state, keyed by log index. See `Fingerprints`. */
  readonly fingerprints: ReadonlyMap<string, string>;
}

export interface Registry {
  /** The desired number of members. */
  readonly wanted: number;
  /** The ID of the member that bootstrapped the replicated log, or undefined if none has. */
  readonly first: string | undefined;
  /** The ID of the order book's log, and the IDs of its voters, once the leader Lease records them. */
  readonly logId?: string | undefined;
  readonly voterIds?: readonly string[] | undefined;
  /** The ID of the member whose copy of the replicated log is kept after a user has accepted the loss of the quorum. */
  readonly survivor?: string | undefined;
  /** The pod to which a user has requested a switchover. Empty or undefined if there is no request. */
  readonly switchover?: string | undefined;
  /** The pods that run on suspect nodes. */
  readonly suspects?: readonly string[] | undefined;
  readonly members: readonly RegisteredMember[];
}

/**
 * Returns whether this member may bootstrap the replicated log of a new order book. It must be certain that no log
 * exists, so all members must be registered and report that they have none, or a foreign one. The registry also records which member
 * bootstrapped the log. A member that lost its volume has a new ID, and therefore never bootstraps again.
 */
export function mayBootstrap(self: string, { wanted, first, logId, survivor, members }: Registry): boolean {
  const own = members.find(({ id }) => id === self);
  if (own?.ordinal !== 0 || survivor !== undefined || (first !== undefined && first !== self)) return false;
  const present = members.filter(({ ordinal }) => ordinal < wanted);
  return (
    present.length === wanted &&
    members.every(({ hasLog, hasForeignLog }) => !hasLog || (hasForeignLog && logId !== undefined))
  );
}

/**
 * Returns whether this member may make itself the only voter to recover from a lost quorum. The operator must have
 * chosen it, and its own Raft configuration must confirm that no majority is possible: the pods of at least half of the
 * voters now report different volumes.
 */
export function mayRecoverQuorum(status: LogStatus, { survivor, members }: Registry): boolean {
  if (survivor !== status.member || status.leader !== '') return false;
  const voters = (status.members ?? []).filter(({ votes }) => votes);
  const replaced = voters.filter(({ member }) =>
    members.some(({ id }) => id !== member && podOf(id) === podOf(member)),
  );
  return replaced.length > 0 && replaced.length * 2 >= voters.length;
}

/**
 * Returns the ID of the member that a user wants as the leader, once it is a caught-up voter. The leader accepts no
 * orders during a transfer, so it must not wait for a member that lags.
 */
export function switchoverTarget(status: LogStatus, { switchover, wanted, members }: Registry): string | undefined {
  const target = members.find(({ id, ordinal, follows }) => podOf(id) === switchover && ordinal < wanted && follows);
  return status.members?.find(({ member, votes }) => votes && member === target?.id)?.member;
}

/** If the leader runs on a suspect node, returns the ID of a caught-up voter that does not. */
export function healthySuccessor(status: LogStatus, registry: Registry): string | undefined {
  const { suspects = [], members } = registry;
  if (!suspects.includes(podOf(status.member))) return undefined;
  return members
    .map(({ id }) => podOf(id))
    .filter((pod) => !suspects.includes(pod))
    .map((pod) => switchoverTarget(status, { ...registry, switchover: pod }))
    .find((id) => id !== undefined);
}

/**
 * Returns a log index at which the state of `self` differs from that of a majority of the members that report a
 * fingerprint for that index, or undefined if there is none. Without such a majority, the correct state is unknown.
 */
export function divergesAt(self: string, members: readonly RegisteredMember[]): string | undefined {
  const own = members.find(({ id }) => id === self)?.fingerprints ?? new Map<string, string>();
  return [...own].find(([entry, value]) => {
    const reported = members.map(({ fingerprints }) => fingerprints.get(entry)).filter((one) => one !== undefined);
    const others = [...Map.groupBy(reported, (one) => one)].filter(([one]) => one !== value);
    return others.some(([, group]) => group.length * 2 > reported.length);
  })?.[0];
}

type Change = Extract<AdminRequest, { do: 'add' | 'promote' | 'demote' | 'remove' | 'transfer' }>;

/**
 * Returns the next membership change for the leader to make, or undefined if the membership has converged or the change
 * must wait. A new member catches up on the log before it becomes a voter. A member that is to be removed remains a
 * voter until the others have a majority without it.
 */
export function nextChange({ member: self, members }: LogStatus, registry: Registry): Change | undefined {
  const known = new Map((members ?? []).map((one) => [one.member, one.votes]));
  const wanted = registry.members.filter(({ ordinal }) => ordinal < registry.wanted);
  const voters = chooseVoters(self, known, wanted);
  const dispensable = dispensableOf(self, known, registry);
  const demotable = wanted.find(({ id }) => known.get(id) === true && !voters.has(id) && dispensable(id));
  if (demotable !== undefined) return { do: 'demote', member: demotable.id };
  const [elected, ...others] = wanted.filter(({ id }) => known.get(id) === false && voters.has(id));
  const rest = wanted.filter((one) => one !== elected);
  if (elected !== undefined && (others.length > 0 || !shouldDelayPromotion(self, known, rest))) {
    return { do: 'promote', member: elected.id };
  }
  // Raft would take the entries of another log for a prefix of this one.
  const missing = wanted.find(({ id, hasLog, logId }) => !known.has(id) && (!hasLog || logId === registry.logId));
  if (missing !== undefined) return { do: 'add', member: missing.id, address: missing.address };
  return nextRemoval(self, known, registry, wanted);
}

/**
 * Chooses the desired voters: the leader first, then members that are not lost, spread over as many regions as
 * possible. Current voters win ties, to avoid unnecessary changes.
 */
function chooseVoters(
  self: string,
  known: ReadonlyMap<string, boolean>,
  wanted: readonly RegisteredMember[],
): Set<string> {
  const chosen: RegisteredMember[] = [];
  const left = wanted.filter(({ id, follows }) => known.get(id) === true || (known.get(id) === false && follows));
  while (chosen.length < MAX_VOTERS && left.length > 0) {
    const rank = ({ id, isLost, region }: RegisteredMember): readonly number[] => [
      id === self ? 0 : 1,
      isLost ? 1 : 0,
      chosen.filter((one) => one.region === region).length,
      known.get(id) === true ? 0 : 1,
    ];
    const ranked = left.map((one, index) => ({ index, rank: rank(one) }));
    const best = ranked.reduce((first, one) => (isBefore(one.rank, first.rank) ? one : first));
    chosen.push(...left.splice(best.index, 1));
  }
  return new Set(chosen.map(({ id }) => id));
}

/**
 * Returns whether a promotion should wait until another member can be promoted too. An even number of voters tolerates
 * no more failures than one voter fewer, and makes every order wait for one more disk. For example, two voters stall
 * when either of them does, as can happen while a third member copies a large order book from them. If a voter is
 * unavailable, however, a promotion helps immediately and is not delayed.
 */
function shouldDelayPromotion(
  self: string,
  known: ReadonlyMap<string, boolean>,
  wanted: readonly RegisteredMember[],
): boolean {
  const votes = [...known].filter(([, does]) => does).map(([id]) => id);
  const isAvailable = (id: string): boolean => id === self || wanted.some((one) => one.id === id && one.follows);
  if (votes.length % 2 === 0 || !votes.every(isAvailable)) return false;
  return wanted.some(({ id, follows, isLost }) => known.get(id) !== true && !follows && !isLost);
}

function isBefore(one: readonly number[], other: readonly number[]): boolean {
  const differs = one.findIndex((value, place) => value !== other[place]);
  return differs >= 0 && (one[differs] ?? 0) < (other[differs] ?? 0);
}

/**
 * Returns a function that reports whether a majority of the remaining voters would be available without a given member.
 */
function dispensableOf(self: string, known: ReadonlyMap<string, boolean>, { members }: Registry) {
  const present = new Set([self, ...members.filter(({ follows }) => follows).map(({ id }) => id)]);
  return (id: string): boolean => {
    const left = [...known].filter(([other, votes]) => votes && other !== id);
    return left.filter(([other]) => present.has(other)).length * 2 > left.length;
  };
}

function nextRemoval(
  self: string,
  known: ReadonlyMap<string, boolean>,
  registry: Registry,
  wanted: readonly RegisteredMember[],
): Change | undefined {
  // Remove no member until all desired members have registered, because a missing one's pod may just be starting.
  if (wanted.length < registry.wanted) return undefined;
  const surplus = [...known.keys()].filter((id) => !wanted.some((one) => one.id === id));
  if (surplus.includes(self)) {
    const next = wanted.find(({ id, follows }) => follows && known.get(id) === true);
    return next === undefined ? undefined : { do: 'transfer', member: next.id };
  }
  const removable = surplus.find(dispensableOf(self, known, registry));
  return removable === undefined ? undefined : { do: 'remove', member: removable };
}
