import { leaderReport, memberReport, ordinalOf, podOf } from '@sluice/contract';
import type { Observed } from '../observed.ts';

/** The desired number of members and pods. */
export interface Size {
  readonly members: number;
  /** A member that is still in the Raft configuration keeps its pod until the other members have removed it. */
  readonly pods: number;
}

export function sizeOf(observed: Pick<Observed, 'book' | 'statefulSet' | 'lease' | 'members'>): Size {
  const { book, statefulSet, lease } = observed;
  const podsFor = (names: readonly string[]): number =>
    Math.max(0, ...names.map((pod) => (ordinalOf(book.metadata.name, pod) ?? -1) + 1));
  const { replicas } = book.spec;
  const reported = podsFor(leaderReport.read(lease).members ?? []);
  if (reported > 0) return { members: replicas, pods: Math.max(replicas, reported) };

  // A single-member OrderBook first imports its journal into the replicated log. New members cannot join before that,
  // so the OrderBook stays at one member.
  const running = statefulSet?.spec?.replicas ?? 0;
  const members = running === 1 ? 1 : replicas;
  // The volumes can be older than the Lease, and have more voters than the spec. Those must elect a leader first.
  const voters = observed.members.flatMap((member) => memberReport.read(member).knownVoters ?? []).map(podOf);
  const hasLog = observed.members.some((member) => memberReport.read(member).hasLog === true);
  return { members, pods: Math.max(members, podsFor(voters), hasLog ? running : 0) };
}
