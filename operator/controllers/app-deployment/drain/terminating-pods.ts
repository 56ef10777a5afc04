import type { ConnectionOutcomes, DrainEntry, RevisionStatus } from '@sluice/api';
import {
  addOutcomes,
  type DrainReport,
  drainDeadlineMs,
  drainStartMs,
  ignoredSigtermSeconds,
  MAX_NAMED_CLIENTS,
  noConnections,
  outcomesOf,
} from '@sluice/drain';
import { type PlannedDelete, Pod, rfc3339 } from '@sluice/runtime';
import { holdsReport, OVERDUE_MS, type PodState, podState, revisionOfPod } from '../pods.ts';

export interface RetireInput {
  /** Every pod of the app, in any state. */
  readonly pods: readonly Pod[];
  /** The observed `status.revisions`, which is the only place where the connection counts of pods are persisted. */
  readonly revisions: readonly RevisionStatus[];
  /** Live drain reports by pod name, for the pods that could be polled. */
  readonly live: ReadonlyMap<string, DrainReport>;
  readonly nowMs: number;
  readonly lostNodes: ReadonlySet<string>;
}

export interface Retirement {
  /** The status entries of the terminating pods, by revision, as they should be written next. */
  readonly entries: ReadonlyMap<string, readonly DrainEntry[]>;
  /** Connection outcomes of the pods that have been removed since the observed status was written, by revision. */
  readonly counted: ReadonlyMap<string, ConnectionOutcomes>;
  /** Terminated pods whose finalizer can be removed once `entries` has been written to the status. */
  readonly release: readonly Pod[];
  readonly delete: readonly PlannedDelete[];
  /**
   * The connection outcomes of lost pods (overdue, or on an unreachable node). A rollout that completes without waiting
   * for these pods adds the outcomes to its report.
   */
  readonly lost: ConnectionOutcomes;
  /** The number of pods in the state 'draining', which excludes 'ended' and 'lost'. */
  readonly draining: number;
  /** The number of draining or terminated pods. Their connection outcomes are not in the status totals yet. */
  readonly pending: number;
  /** Pods whose app was killed for ignoring SIGTERM, and whose outcome is not in the observed status yet. */
  readonly ignoredSigterm: readonly { readonly pod: string; readonly seconds: number }[];
  /** When each draining pod will count as lost, in milliseconds since the epoch. */
  readonly overdueAtMs: readonly number[];
}

/**
 * The maximum number of terminating pods that the status lists per revision. The finalizer retains any further pods
 * until they can be listed.
 */
const MAX_ENTRIES = 100;

/**
 * Accounts for the connections of terminating pods. Each pod is counted exactly once, even if the operator crashes:
 * 1. A terminated pod's outcome is written to its status entry while the finalizer retains the pod.
 * 2. After that write, the finalizer is removed.
 * 3. When the pod is gone, a single write removes the entry and adds its outcome to the totals.
 */
export function retire(input: RetireInput): Retirement {
  const { pods, revisions } = input;
  const previous = new Map(revisions.flatMap(({ draining = [] }) => draining.map((entry) => [entry.pod, entry])));
  const leaving = pods.flatMap((pod) => leavingPod(pod, previous.get(pod.metadata.name), input) ?? []);
  const entries = firstEntries(leaving);
  const inStatus = new Set([...entries.values()].flatMap((list) => list.map(({ pod }) => pod)));
  const inState = (state: PodState): Leaving[] => leaving.filter((one) => one.state === state);
  const ended = inState('ended').map(({ pod }) => pod);
  const deleted = ended.filter(({ metadata }) => metadata.deletionTimestamp !== undefined);
  // An evicted pod remains forever unless it is deleted.
  const evicted = ended.filter((pod) => !deleted.includes(pod));
  return {
    entries,
    counted: goneSince(input),
    release: deleted.filter((pod) => holdsReport(pod) && inStatus.has(pod.metadata.name)),
    delete: evicted.map((object) => ({ resource: Pod, object })),
    lost: inState('lost').reduce((sum, { entry }) => addOutcomes(sum, vanished(entry)), noConnections),
    draining: inState('draining').length,
    pending: inState('draining').length + ended.length,
    ignoredSigterm: inState('ended').flatMap(({ pod, rank }) => {
      const seconds = rank === 1 ? ignoredSigtermSeconds(pod) : undefined;
      return seconds === undefined ? [] : [{ pod: pod.metadata.name, seconds }];
    }),
    overdueAtMs: inState('draining').map(
      ({ pod }) => Date.parse(pod.metadata.deletionTimestamp ?? '') + OVERDUE_MS + 1,
    ),
  };
}

interface Leaving {
  readonly pod: Pod;
  readonly state: PodState;
  readonly entry: DrainEntry;
  /** Sort order in the status: outcomes that are already recorded, then new outcomes, then pods that still drain. */
  readonly rank: number;
}

function leavingPod(pod: Pod, known: DrainEntry | undefined, input: RetireInput): Leaving | undefined {
  const state = podState(pod, input.nowMs, input.lostNodes);
  if (state === 'live') return undefined;
  if (state !== 'ended') return { pod, state, entry: drainingEntry(pod, known, input), rank: 2 };
  return { pod, state, entry: endedEntry(pod, known), rank: known?.connections === undefined ? 1 : 0 };
}

/** Sums, by revision, the outcomes of pods that have an entry in the observed status but no longer exist. */
function goneSince({ pods, revisions }: RetireInput): Map<string, ConnectionOutcomes> {
  const there = new Set(pods.map(({ metadata }) => metadata.name));
  const counted = new Map<string, ConnectionOutcomes>();
  for (const { hash, draining = [] } of revisions) {
    for (const entry of draining.filter(({ pod }) => !there.has(pod))) {
      counted.set(hash, addOutcomes(counted.get(hash) ?? noConnections, entry.connections ?? vanished(entry)));
    }
  }
  return counted;
}

/** Returns the outcome of a pod that disappeared without a report, based on its last count of open connections. */
function vanished(entry: DrainEntry): ConnectionOutcomes {
  return { ...noConnections, severedByNode: entry.openConnections ?? 0, podsWithoutReport: 1 };
}

function endedEntry(pod: Pod, known: DrainEntry | undefined): DrainEntry {
  const connections = known?.connections ?? outcomesOf(pod, known?.openConnections);
  return { pod: pod.metadata.name, connections };
}

function drainingEntry(pod: Pod, known: DrainEntry | undefined, { live, nowMs }: RetireInput): DrainEntry {
  const report = live.get(pod.metadata.name);
  const hasEnded = report !== undefined && report.phase !== 'holding' && report.phase !== 'blinded';
  const shutdownTime = known?.shutdownTime ?? (hasEnded ? rfc3339(nowMs) : undefined);
  if (shutdownTime !== undefined) {
    // After the drain, the agent counts only the connections that it has left to the app.
    const openConnections = report?.open ?? known?.openConnections ?? 0;
    return { pod: pod.metadata.name, openConnections, shutdownTime };
  }
  const deadlineMs = drainEndMs(pod, report);
  const openConnections = report?.open ?? known?.openConnections;
  const idleConnections = report?.idle ?? known?.idleConnections;
  const oldestSeconds = report === undefined ? known?.oldestSeconds : Math.floor(report.oldestSeconds);
  const clients = report === undefined ? known?.clients : report.clients?.slice(0, MAX_NAMED_CLIENTS);
  return {
    pod: pod.metadata.name,
    ...(clients === undefined ? {} : { clients: [...clients] }),
    ...(openConnections === undefined ? {} : { openConnections }),
    ...(idleConnections === undefined ? {} : { idleConnections }),
    ...(oldestSeconds === undefined ? {} : { oldestSeconds }),
    ...(deadlineMs === undefined ? {} : { deadlineTime: rfc3339(deadlineMs) }),
  };
}

/** Returns the latest end of a drain, which a short grace period or an abort moves before the pod's own deadline. */
export function drainEndMs(pod: Pod, report: DrainReport | undefined): number | undefined {
  const deadlineMs = drainDeadlineMs(pod);
  if (deadlineMs === undefined) return undefined;
  const reportedMs = (drainStartMs(pod) ?? 0) + (report?.deadlineSeconds ?? Number.POSITIVE_INFINITY) * 1000;
  return Math.min(deadlineMs, reportedMs, Date.parse(pod.metadata.deletionTimestamp ?? ''));
}

function firstEntries(leaving: readonly Leaving[]): Map<string, DrainEntry[]> {
  const byRevision = Map.groupBy(leaving, ({ pod }) => revisionOfPod(pod));
  return new Map(
    [...byRevision].map(([revision, list]) => {
      const sorted = list.sort((a, b) => a.rank - b.rank || (a.entry.pod < b.entry.pod ? -1 : 1));
      return [revision, sorted.slice(0, MAX_ENTRIES).map(({ entry }) => entry)];
    }),
  );
}
