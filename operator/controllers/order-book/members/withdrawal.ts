import { memberReport } from '@sluice/contract';
import { type Pod, rfc3339 } from '@sluice/runtime';
import type { Observed } from '../observed.ts';

// A member with an image of 1.0.0-alpha.3 or earlier stops listening one second after its pod is deleted, which is often
// before kube-proxy has stopped routing to it. The operator therefore withdraws it from the Service first. Later images
// wait for that themselves.

/** Pod annotation with the time at which the withdrawal started. */
export const WITHDRAWN_ANNOTATION = 'sluice.dev/withdrawn';
/** The time for a change of the Service's selector to reach every node. */
const WITHDRAWAL_MS = 8_000;

export interface Withdrawal {
  readonly pod: Pod;
  /** The value of WITHDRAWN_ANNOTATION. */
  readonly since: string;
  /** The time until the pod may be deleted, or 0. */
  readonly leftMs: number;
}

/** Returns the withdrawal of `next`, which is the next pod to replace, or that of a pod that is still terminating. */
export function withdrawalOf(
  { pods, members }: Observed,
  next: Pod | undefined,
  leader: string,
  nowMs: number,
): Withdrawal | undefined {
  const pod = next ?? pods.find((one) => one.metadata.deletionTimestamp !== undefined && isWithdrawn(one));
  // The Service needs the role labels, and a follower that stays one when the leader has gone.
  if (pod === undefined || pods.length < 3 || (leader === '' && !isWithdrawn(pod))) return undefined;
  const lease = members.find(({ metadata }) => metadata.name === pod.metadata.name);
  // Every later image writes the annotation `paused`, if only with an empty value.
  if (!memberReport.has(lease, 'id') || memberReport.has(lease, 'paused')) return undefined;
  const recordedMs = Date.parse(pod.metadata.annotations?.[WITHDRAWN_ANNOTATION] ?? '');
  const sinceMs = recordedMs <= nowMs ? recordedMs : nowMs;
  return { pod, since: rfc3339(sinceMs), leftMs: Math.max(0, sinceMs + WITHDRAWAL_MS - nowMs) };
}

export function isWithdrawn({ metadata }: Pod): boolean {
  return metadata.annotations?.[WITHDRAWN_ANNOTATION] !== undefined;
}
