import type { LogStatus } from '../log/replicated/protocol.ts';
import type { Registry } from './membership.ts';

// A volume outlives its OrderBook, so a pod can start on the log of an earlier order book of the same name. A log is
// known by an ID that is created with it, and the leader Lease records the ID of the order book's log.

/** Whether a member's volume holds the log of its order book. `adopt` is an ID that the volume has yet to store. */
export type LogVerdict = { readonly type: 'Own'; readonly adopt?: string } | { readonly type: 'Foreign' | 'Unknown' };

/** The log of the order book: its ID, if it has one yet, and some of the members that hold it. */
interface Reference {
  readonly logId: string | undefined;
  readonly holders: readonly string[];
}

/** Returns the ID for a log that is recovered from this member. It names the earlier log and the last entry taken from it. */
export function recoveredLogId(unique: string, { log = '', lastTerm, last }: LogStatus): string {
  return [unique, uniquePart(log), lastTerm, last].join('.');
}

export function judgeLog(status: LogStatus, registry: Registry): LogVerdict {
  const { log: own, member, leader, members, last } = status;
  if (last === 0) return { type: 'Own' };
  const reference = referenceOf(registry);
  if (reference === undefined) return { type: 'Unknown' };
  const { logId, holders } = reference;
  if (own !== undefined && logId !== undefined) {
    // A Lease from a cluster backup can be older than a recovery.
    if (own === logId || originOf(own).parent === uniquePart(logId)) return { type: 'Own' };
    return isContainedIn(status, logId) ? { type: 'Own', adopt: logId } : { type: 'Foreign' };
  }
  // A log of release 1.0.0 has no ID. Member IDs are random, so two Raft groups that share one have the same log.
  const group = [member, leader, ...(members ?? []).map((one) => one.member)];
  if (!group.some((id) => holders.includes(id))) return { type: 'Foreign' };
  return logId === undefined ? { type: 'Own' } : { type: 'Own', adopt: logId };
}

/**
 * A new Lease records nothing. A running member then decides, or else the first volume with a log, because a scale-in
 * leaves only later volumes behind. Returns undefined until that volume is known.
 */
function referenceOf({ logId, voterIds = [], first, members }: Registry): Reference | undefined {
  const holders = voterIds.length === 0 && first !== undefined ? [first] : voterIds;
  if (logId !== undefined || holders.length > 0) return { logId, holders };
  const withoutGap = members
    .toSorted((a, b) => a.ordinal - b.ordinal)
    .filter(({ ordinal }, index) => ordinal === index);
  const decisive = members.find(({ follows }) => follows) ?? withoutGap.find(({ hasLog }) => hasLog);
  return decisive && { logId: decisive.logId, holders: [decisive.id] };
}

/** Whether the log `recovered` was recovered from a copy of this member's log that was at least as complete. */
function isContainedIn({ log = '', lastTerm, last }: LogStatus, recovered: string): boolean {
  const { parent, term, index } = originOf(recovered);
  return parent === uniquePart(log) && (lastTerm - term || last - index) <= 0;
}

function originOf(logId: string): {
  readonly parent: string | undefined;
  readonly term: number;
  readonly index: number;
} {
  const [, parent, term, index] = logId.split('.');
  return { parent, term: Number(term), index: Number(index) };
}

function uniquePart(logId: string): string {
  return logId.split('.')[0] ?? '';
}
