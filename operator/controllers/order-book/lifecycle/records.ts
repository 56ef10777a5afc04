import type { OrderBook, OrderBookStatus } from '@sluice/api';
import { claimRecords, type LifecycleRecord, statefulSetRecords, type ValuesOf } from '@sluice/contract';
import type { Recovery } from '../backup/recovery.ts';
import { historyUid } from '../names.ts';
import type { EffectiveBook, Observed } from '../observed.ts';
import { encodeState } from '../transition/state.ts';

// The status can be lost, and is gone when the OrderBook is deleted and applied again. What the lifecycle must not forget
// is therefore also recorded on the StatefulSet and on the claims.

/** Returns the annotations of the members' StatefulSet. An order book that has never left its first timeline has none. */
export function lifecycleRecord({ metadata: { uid = '' }, status, state }: EffectiveBook): Record<string, string> {
  const timeline = status?.timeline;
  const transition = encodeState(state);
  if (timeline === undefined && transition === undefined) return {};
  const { warnings: _, ...step } = transition ?? {};
  const lifecycle = { uid, timeline, ...(transition !== undefined && { transition: step }) } as LifecycleRecord;
  return statefulSetRecords.write({ lifecycle });
}

/** Returns the recorded timeline and transition, which replace a lost status. */
export function recordedStatus({ book, statefulSet }: Observed): OrderBookStatus | undefined {
  const { uid, timeline, transition } = statefulSetRecords.read(statefulSet).lifecycle ?? {};
  if (uid === undefined || uid !== book.metadata.uid) return undefined;
  return { ...(timeline !== undefined && { timeline }), ...(transition && { transition }) };
}

export type ClaimRecords = Omit<ValuesOf<typeof claimRecords>, 'isResized'>;

interface ClaimFacts {
  readonly recovery: Recovery;
  readonly data: { readonly timeline: number; readonly lostAfter?: bigint | undefined };
  /** Whether a leader has reported, which shows that the volumes have data. */
  readonly hasReport: boolean;
}

/** Returns what the claims must record. An undefined `restoredFrom` leaves the record of each claim as it is. */
export function claimRecordsOf(observed: Observed, { recovery, data, hasReport }: ClaimFacts): ClaimRecords {
  const { book } = observed;
  const { namespace, name } = book.metadata;
  const known = { restoredFrom: recovery.stamp };
  if (data.lostAfter !== undefined && book.spec.backup !== undefined) {
    const own = `${namespace}/${name}/${historyUid(book, data.timeline)}`;
    return { ...known, awaitedHistory: awaitedHistory(observed) ?? own };
  }
  if (hasReport) return known;
  return { ...known, awaitedHistory: recovery.isRunning ? bootstrapFolder(book) : awaitedHistory(observed) };
}

/**
 * Returns the history whose data the claims are waiting for, if they belong to a standby or an unfinished restore. The
 * StatefulSet has a copy, because an empty claim can be replaced.
 */
export function awaitedHistory({ claims, statefulSet }: Pick<Observed, 'claims' | 'statefulSet'>): string | undefined {
  return [...claims, statefulSet]
    .map((object) => claimRecords.read(object).awaitedHistory)
    .find((folder) => folder !== undefined);
}

/** Returns the directory of the backups that `spec.bootstrap` names. Its UID may be missing. */
function bootstrapFolder({ metadata, spec }: OrderBook): string | undefined {
  if (spec.bootstrap === undefined) return undefined;
  const { namespace = metadata.namespace, orderBookName, uid = '' } = spec.bootstrap.recovery;
  return `${namespace}/${orderBookName}/${uid}`;
}
