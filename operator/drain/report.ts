import type { ConnectionOutcomes } from '@sluice/api';
import { APP_LABEL, drainAgent, isCount, parseJson, propertiesOf } from '@sluice/contract';
import type { Pod } from '@sluice/runtime';
import { DEADLINE_ANNOTATION, MIN_APP_GRACE_SECONDS } from './names.ts';
import { appStatus, drainDeadlineMs, drainStartMs } from './pods.ts';

// Parses and interprets the drain agent's reports. docs/development/decisions/0002-drain-report.md explains the design.

/** The drain agent's report, which is both the app container's termination message and the live counts of a drain. */
export interface DrainReport {
  readonly phase: (typeof drainAgent.phases)[number];
  readonly drained: number;
  readonly closedByApp: number;
  readonly open: number;
  readonly idle: number;
  readonly oldestSeconds: number;
  /** The drain's deadline, counted from its start. */
  readonly deadlineSeconds?: number;
  /** When the report was written, in milliseconds since the epoch. After a drain, this is when the app got SIGTERM. */
  readonly writtenMs?: number;
  /** The number of open connections to listening ports that are not drained, and the lowest of those ports. */
  readonly notDrained?: number;
  readonly notDrainedPorts?: readonly number[];
  /** The peers that hold the drain, starting with the one that has the most connections. */
  readonly clients?: readonly DrainClient[];
}

export interface DrainClient {
  readonly port: number;
  readonly address: string;
  readonly connections: number;
}

/** The number of clients that a status or a message names. A live report lists more, up to `MAX_CLIENTS`. */
export const MAX_NAMED_CLIENTS = 3;
/** A drain that a client has held for this long needs an explanation. */
export const HELD_SECONDS = 10;

const MAX_CLIENTS = 32;
const MAX_PORTS = 4;

const phases: ReadonlySet<unknown> = new Set(drainAgent.phases);

/** Parses a drain report. Returns undefined for other text, because an app may write its own termination message. */
export function parseDrainReport(text: string): DrainReport | undefined {
  const fields: Partial<Record<(typeof drainAgent.fields)[number], unknown>> = propertiesOf(parseJson(text));
  if (fields.sluiceDrain !== drainAgent.format || !phases.has(fields.phase)) return undefined;
  const { drained, closedByApp, open, idle, oldestSeconds, startedAt, seconds, deadlineSeconds } = fields;
  if (!isCount(drained) || !isCount(closedByApp) || !isCount(open) || !isCount(idle)) return undefined;
  if (typeof oldestSeconds !== 'number' || !isCount(Math.floor(oldestSeconds))) return undefined;
  const writtenMs = Date.parse(String(startedAt)) + Number(seconds) * 1000;
  const clients = listOf(fields.clients).flatMap(parseClient).slice(0, MAX_CLIENTS);
  const notDrained = isCount(fields.notDrained) ? fields.notDrained : 0;
  const notDrainedPorts = listOf(fields.notDrainedPorts).filter(isPort).slice(0, MAX_PORTS);
  return {
    phase: fields.phase as DrainReport['phase'],
    ...{ drained, closedByApp, open, idle, oldestSeconds },
    ...(isCount(deadlineSeconds) && deadlineSeconds > 0 && { deadlineSeconds }),
    ...(Number.isFinite(writtenMs) ? { writtenMs } : {}),
    ...(notDrained > 0 && { notDrained, notDrainedPorts }),
    ...(clients.length > 0 && { clients }),
  };
}

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const isPort = (value: unknown): value is number => isCount(value) && value > 0 && value <= 65_535;

/** The app can forge a report, and the address becomes part of the status and of a field selector. */
function parseClient(value: unknown): DrainClient[] {
  const { port, address, connections }: Partial<Record<keyof DrainClient, unknown>> = Object(value);
  const isAddress = typeof address === 'string' && /^[0-9a-f.:]{2,45}$/.test(address);
  return isAddress && isPort(port) && isCount(connections) ? [{ port, address, connections }] : [];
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
  const notDrained = addCounts(a.notDrained ?? 0, b.notDrained ?? 0);
  const severedByApp = addCounts(a.severedByApp ?? 0, b.severedByApp ?? 0);
  return {
    ...(notDrained > 0 && { notDrained }),
    ...(severedByApp > 0 && { severedByApp }),
    drained: addCounts(a.drained, b.drained),
    closedByApp: addCounts(a.closedByApp, b.closedByApp),
    severedByDeadline: addCounts(a.severedByDeadline, b.severedByDeadline),
    severedByNode: addCounts(a.severedByNode, b.severedByNode),
    unknown: addCounts(a.unknown, b.unknown),
    podsWithoutReport: addCounts(a.podsWithoutReport, b.podsWithoutReport),
  };
}

/**
 * Adds two connection counts, capped at the maximum that the status schema accepts. An app can report any count, and a
 * rejected status update would keep the operator from removing the finalizer of any of the app's pods.
 */
export function addCounts(a: number, b: number): number {
  return Math.min(a + b, Number.MAX_SAFE_INTEGER);
}

/**
 * Determines how the connections of a terminated pod ended. `lastOpen` is the last live count of open connections, if
 * any.
 */
export function outcomesOf(pod: Pod, lastOpen: number | undefined): ConnectionOutcomes {
  if (isWorker(pod)) return noConnections;
  const state = appStatus(pod)?.state;
  if (state?.terminated === undefined) {
    // If the terminated pod's app container is still reported as running, the kubelet that would update it is gone.
    if (state?.running === undefined) return noConnections;
    return { ...noConnections, severedByNode: lastOpen ?? 0, podsWithoutReport: 1 };
  }
  const { message, finishedAt, exitCode, reason } = state.terminated;
  const report = message === undefined ? undefined : parseDrainReport(message);
  const startMs = drainStartMs(pod);
  const endMs = finishedAt === undefined ? undefined : Date.parse(finishedAt);
  if (report === undefined) {
    const wasOver = startMs !== undefined && endMs !== undefined && endMs < startMs;
    if (wasOver || (wasWaiting(pod) && (lastOpen ?? 0) === 0)) return noConnections;
    return { ...noConnections, unknown: lastOpen ?? 0, podsWithoutReport: 1 };
  }
  const { phase, drained, closedByApp, open, notDrained } = report;
  const known = { ...noConnections, drained, closedByApp, ...(notDrained !== undefined && { notDrained }) };
  if (phase === 'expired') return { ...known, severedByDeadline: open };
  // An app that handles SIGTERM exits with 0, and may close its last connections too late for the agent to see it.
  if (phase === 'handed' && exitCode !== 0 && open > 0) return { ...known, severedByApp: open };
  if (phase !== 'holding') return { ...known, unknown: open };
  // The app exited while the preStop hook was still running. API timestamps have one-second resolution.
  const deadlineMs = drainDeadlineMs(pod);
  if (deadlineMs !== undefined && endMs !== undefined && endMs >= deadlineMs) {
    return { ...known, severedByDeadline: open };
  }
  if (exitCode === KILLED && reason !== 'OOMKilled') return { ...known, severedByNode: open };
  if (exitCode === TERMINATED) return { ...known, severedByNode: open };
  return { ...known, unknown: open };
}

/** Whether the pod belongs to an AppDeployment revision without ports, which has no drain agent and no connections to report. */
function isWorker({ metadata: { labels, annotations } }: Pod): boolean {
  return labels?.[APP_LABEL] !== undefined && annotations?.[DEADLINE_ANNOTATION] === undefined;
}

export function severedCount({ severedByDeadline, severedByNode, severedByApp = 0 }: ConnectionOutcomes): number {
  return severedByDeadline + severedByNode + severedByApp;
}

/** Names the causes of severed connections. */
export function severedText({ severedByDeadline, severedByNode, severedByApp }: ConnectionOutcomes): string {
  const byApp = severedByApp === undefined ? '' : `, ${severedByApp} by an app that does not handle SIGTERM`;
  return `${severedByDeadline} by the deadline, ${severedByNode} by a node failure or eviction${byApp}`;
}

/** Formats connection outcomes for an event. */
export function outcomesText(outcomes: ConnectionOutcomes): string {
  const { drained, closedByApp, unknown, notDrained } = outcomes;
  return `${drained} drained, ${closedByApp} closed by the app, ${severedCount(outcomes)} severed, ${unknown} unknown${notDrainedText(notDrained)}`;
}

export function notDrainedText(count = 0): string {
  return count === 0 ? '' : `, and ${count} to ports that are not drained`;
}

/** Returns the report in the termination message of a pod's app container, if there is one. */
export function finalReport(pod: Pod): DrainReport | undefined {
  return parseDrainReport(appStatus(pod)?.state?.terminated?.message ?? '');
}

/**
 * Whether the app container was not running when its pod was deleted, as with a missing image or a crash loop. The
 * kubelet reports a waiting container of a deleted pod as terminated with `ContainerStatusUnknown`. It uses the same
 * reason for a running container that it lost, but that one has an ID for which no exit was recorded.
 */
function wasWaiting(pod: Pod): boolean {
  const { state, lastState, containerID, imageID } = appStatus(pod) ?? {};
  if (state?.terminated?.reason !== 'ContainerStatusUnknown') return false;
  const lastExit = lastState?.terminated;
  if (lastExit === undefined) return !containerID && !imageID;
  return lastExit.reason !== 'ContainerStatusUnknown' && lastExit.containerID === containerID;
}

/**
 * Returns how many seconds the app of a terminated pod kept running after its drain until it was killed, or undefined
 * if it exited in another way.
 */
export function ignoredSigtermSeconds(pod: Pod): number | undefined {
  const ended = appStatus(pod)?.state?.terminated;
  if (ended?.exitCode !== KILLED || ended.reason === 'OOMKilled' || ended.finishedAt === undefined) return undefined;
  const report = parseDrainReport(ended.message ?? '');
  if (report?.writtenMs === undefined || !(report.phase === 'finished' || report.phase === 'expired')) return undefined;
  const seconds = Math.floor((Date.parse(ended.finishedAt) - report.writtenMs) / 1000);
  // Allow one second of slack, because API timestamps have one-second resolution.
  return seconds >= MIN_APP_GRACE_SECONDS - 1 ? seconds : undefined;
}

export function sigtermIgnoredText(pod: string, seconds: number): string {
  return `The app in pod ${pod} did not exit on SIGTERM and was killed ${seconds} s after its drain ended.`;
}

/** Exit codes for SIGKILL and SIGTERM. During a drain, they mean that the container was stopped before the deadline. */
const KILLED = 137;
const TERMINATED = 143;
