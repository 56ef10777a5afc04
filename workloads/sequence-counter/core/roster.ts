import { podOf, podUidOf } from './identity.ts';
import type { LedgerRecord, Roster } from './record.ts';

/** The holder's request for a promise. */
export interface Heartbeat {
  /** The holder, followed by the replicas whose promises it needs. */
  readonly members: readonly string[];
  /** Whether the holder cannot serve requests because its store calls fail. */
  readonly isStuck: boolean;
}

export const HEARTBEAT_MS = 150;
/** How long a replica does not take over after it has answered a heartbeat. */
export const PROMISE_MS = 600;

/** Returns the roster of the record's holder. A release or a writer that keeps no roster leaves an earlier one behind. */
export function rosterOf({ roster, holder }: LedgerRecord): Roster | undefined {
  return roster?.members[0] === holder ? roster : undefined;
}

/** Whether the roster lists the pod of this process. A restarted container continues the membership of its pod. */
export function isMember(roster: Roster, identity: string): boolean {
  return roster.members.some((member) => podUidOf(member) === podUidOf(identity));
}

/** Whether the pod of this process has the ordinal of a member, which Kubernetes therefore considers terminated. */
export function replacesMember(roster: Roster, identity: string): boolean {
  const ordinalOf = (member: string) => podOf(member).split('-').at(-1);
  return roster.members.some((member) => ordinalOf(member) === ordinalOf(identity));
}
