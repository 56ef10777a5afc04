import type { ConnectionOutcomes } from '@sluice/api';
import { drainAgent } from '@sluice/contract';
import type { Pod } from '@sluice/runtime';
import { LEAST_APP_GRACE_SECONDS } from './names.ts';
import { appStatus, drainDeadlineMs, drainStartMs } from './pods.ts';

// What the drain agent says, and what it means. docs/development/decisions/0002-drain-report.md tells why it is said this way.

/** The agent's report: the termination message of the app's container, and the live counts while it drains. */
export interface DrainReport {
  readonly phase: (typeof drainAgent.phases)[number];
  readonly drained: number;
  readonly closedByApp: number;
  readonly open: number;
  readonly idle: number;
  readonly oldestSeconds: number;
  /** When it was written, in milliseconds since the epoch: after a drain, when the app got SIGTERM. */
  readonly writtenMs?: number;
}

const phases: ReadonlySet<unknown> = new Set(drainAgent.phases);

/** Reads a report. Undefined for anything else: an app may write a termination message of its own. */
export function parseDrainReport(text: string): DrainReport | undefined {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return undefined;
  }
  if (typeof value !== 'object' || value === null) return undefined;
  const fields: Partial<Record<(typeof drainAgent.fields)[number], unknown>> = { ...value };
  if (fields.sluiceDrain !== drainAgent.format || !phases.has(fields.phase)) return undefined;
  const { drained, closedByApp, open, idle, oldestSeconds, startedAt, seconds } = fields;
  if (!isCount(drained) || !isCount(closedByApp) || !isCount(open) || !isCount(idle)) return undefined;
  if (typeof oldestSeconds !== 'number' || !isCount(Math.floor(oldestSeconds))) return undefined;
  const writtenMs = Date.parse(String(startedAt)) + Number(seconds) * 1000;
  return {
    phase: fields.phase as DrainReport['phase'],
    ...{ drained, closedByApp, open, idle, oldestSeconds },
    ...(Number.isFinite(writtenMs) ? { writtenMs } : {}),
  };
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) >= 0;
}

export const noConnections: ConnectionOutcomes = {
  drained: 0,
  closedByApp: 0,
  severedByDeadline: 0,
  severedByNode: 0,
  unknown: 0,
  podsWithoutReport: 0,
};

export function addOutcomes(a: ConnectionOutcomes, b: ConnectionOutcomes): ConnectionOutcomes {
  return {
    drained: addCounts(a.drained, b.drained),
    closedByApp: addCounts(a.closedByApp, b.closedByApp),
    severedByDeadline: addCounts(a.severedByDeadline, b.severedByDeadline),
    severedByNode: addCounts(a.severedByNode, b.severedByNode),
    unknown: addCounts(a.unknown, b.unknown),
    podsWithoutReport: addCounts(a.podsWithoutReport, b.podsWithoutReport),
  };
}

/** No more than a status takes: an app may write any count, and a status that is rejected would release no pod any more. */
export function addCounts(a: number, b: number): number {
  return Math.min(a + b, Number.MAX_SAFE_INTEGER);
}

/**
 * How the connections of a pod that has ended came to their end. `lastOpen` is the last live count of open ones, if there
 * was any.
 */
export function outcomesOf(pod: Pod, lastOpen: number | undefined): ConnectionOutcomes {
  const state = appStatus(pod)?.state;
  if (state?.terminated === undefined) {
    // Still running as far as anybody knows: whoever would know better is gone.
    if (state?.running === undefined) return noConnections;
    return { ...noConnections, severedByNode: lastOpen ?? 0, podsWithoutReport: 1 };
  }
  const { message, finishedAt, exitCode, reason } = state.terminated;
  const report = message === undefined ? undefined : parseDrainReport(message);
  const startMs = drainStartMs(pod);
  const endMs = finishedAt === undefined ? undefined : Date.parse(finishedAt);
  if (report === undefined) {
    const wasOver = startMs !== undefined && endMs !== undefined && endMs < startMs;
    if (wasOver) return noConnections;
    return { ...noConnections, unknown: lastOpen ?? 0, podsWithoutReport: 1 };
  }
  const { phase, drained, closedByApp, open } = report;
  const known = { ...noConnections, drained, closedByApp };
  if (phase === 'expired') return { ...known, severedByDeadline: open };
  if (phase !== 'holding') return { ...known, unknown: open };
  // The app ended while the hook still held it. Timestamps of the API have whole seconds.
  const deadlineMs = drainDeadlineMs(pod);
  if (deadlineMs !== undefined && endMs !== undefined && endMs >= deadlineMs) {
    return { ...known, severedByDeadline: open };
  }
  if (exitCode === KILLED && reason !== 'OOMKilled') return { ...known, severedByNode: open };
  if (exitCode === TERMINATED) return { ...known, severedByNode: open };
  return { ...known, unknown: open };
}

/**
 * For how many seconds after its drain the app of an ended pod ran on, until it was killed for it; undefined when it ended in
 * another way. The grace period of a pod is one for drain and app together, and nothing can shorten it once the pod is going:
 * an app that takes no notice of SIGTERM stays for what the drain has left of it.
 */
export function ignoredSigtermSeconds(pod: Pod): number | undefined {
  const ended = appStatus(pod)?.state?.terminated;
  if (ended?.exitCode !== KILLED || ended.reason === 'OOMKilled' || ended.finishedAt === undefined) return undefined;
  const report = parseDrainReport(ended.message ?? '');
  if (report?.writtenMs === undefined || !(report.phase === 'finished' || report.phase === 'expired')) return undefined;
  const seconds = Math.floor((Date.parse(ended.finishedAt) - report.writtenMs) / 1000);
  // Timestamps of the API have whole seconds.
  return seconds >= LEAST_APP_GRACE_SECONDS - 1 ? seconds : undefined;
}

/** Exit codes of a container ended by SIGKILL and by SIGTERM: somebody gave it less time than the drain had. */
const KILLED = 137;
const TERMINATED = 143;
