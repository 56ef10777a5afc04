import { type OrderBookMember, SUSPECT_READINESS_LOSSES, type SuspectNode } from '@sluice/api';
import { memberReport } from '@sluice/contract';
import type { Lease, Pod } from '@sluice/runtime';
import { isServing } from './pods.ts';

// The signs of a failing node. Latency and readiness are compared between the members of one order book, which do the
// same work, so that load or a fault of the whole order book blames no node.

/** How long an observation counts. It keeps leadership from returning to a node that fails intermittently. */
export const EVIDENCE_MS = 600_000;
const SLOW_FSYNC_MS = 50;
const SLOW_FSYNC_RATIO = 5;
/** A full volume is missing from this list, because it is not the node's fault. */
const DISK_ERROR = /^SLUICE_LOG_(DISK_FAILED|DISK_STUCK|DAMAGED)\b/;

/** A scheduled member. */
export interface Member {
  readonly pod: Pod;
  readonly node: string;
  readonly fsyncMs: number | undefined;
  readonly readinessLosses: readonly string[];
}

interface Observation extends Pick<SuspectNode, 'reason' | 'evidence'> {
  readonly atMs: number;
}

/** `others` are the members on other nodes. */
type Signal = (member: Member, others: readonly Member[], nowMs: number) => Observation | undefined;

const diskErrors: Signal = ({ pod }) => {
  for (const { message = '', finishedAt } of terminationsOf(pod)) {
    const [code] = DISK_ERROR.exec(message) ?? [];
    if (code === undefined) continue;
    const evidence = `The Raft sidecar of ${pod.metadata.name} exited with ${code}.`;
    return { reason: 'DiskErrors', evidence, atMs: Date.parse(String(finishedAt)) };
  }
  return undefined;
};

const slowDisk: Signal = ({ pod, fsyncMs = 0 }, others, nowMs) => {
  const latencies = others.flatMap((other) => other.fsyncMs ?? []).toSorted((a, b) => a - b);
  const medianMs = latencies[latencies.length >> 1];
  if (medianMs === undefined || fsyncMs < Math.max(SLOW_FSYNC_MS, SLOW_FSYNC_RATIO * medianMs)) return undefined;
  const evidence = `The fsync latency of ${pod.metadata.name} is ${fsyncMs} ms, against ${medianMs} ms on other nodes.`;
  return { reason: 'SlowDisk', evidence, atMs: nowMs };
};

const readinessFlapping: Signal = ({ pod, readinessLosses }, others) => {
  const isAlone = others.length > 0 && others.every((other) => other.readinessLosses.length === 0);
  if (readinessLosses.length < SUSPECT_READINESS_LOSSES || !isAlone) return undefined;
  const evidence = `${pod.metadata.name} became unready ${readinessLosses.length} times in ${EVIDENCE_MS / 60_000} minutes, while the other members stayed ready.`;
  return { reason: 'ReadinessFlapping', evidence, atMs: Date.parse(readinessLosses.at(-1) ?? '') };
};

export const signals: readonly Signal[] = [diskErrors, slowDisk, readinessFlapping];

/** Returns the latency as far as it can change a verdict. The latency of a healthy disk causes no reconciles. */
export function readNodeSignals(lease: Lease): number {
  return Math.max(memberReport.read(lease).fsyncMs ?? 0, SLOW_FSYNC_MS - 1);
}

/** Updates the readiness losses in the `stored` status of a member, because a pod records only its last transition. */
export function readinessLossesOf(pod: Pod, pods: readonly Pod[], stored: OrderBookMember | undefined, nowMs: number) {
  const { creationTimestamp = '', deletionTimestamp } = pod.metadata;
  const ready = pod.status?.conditions?.find(({ type }) => type === 'Ready');
  const isLost = stored?.ready === true && ready?.status === 'False' && deletionTimestamp === undefined;
  const isExplained =
    pods.some((other) => other !== pod && !isServing(other)) ||
    terminationsOf(pod).some(({ reason, message }) => reason === 'OOMKilled' || message?.includes('DISK_FULL'));
  const added = isLost && !isExplained ? [String(ready.lastTransitionTime)] : [];
  const oldestMs = Math.max(nowMs - EVIDENCE_MS, Date.parse(creationTimestamp) || 0);
  return [...new Set([...(stored?.readinessLosses ?? []), ...added])]
    .filter((time) => Date.parse(time) > oldestMs)
    .slice(-SUSPECT_READINESS_LOSSES);
}

function terminationsOf({ status }: Pod) {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].flatMap(
    ({ state, lastState }) => state?.terminated ?? lastState?.terminated ?? [],
  );
}
