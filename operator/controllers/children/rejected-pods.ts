import {
  type Condition,
  Event,
  KubeApiError,
  type KubeObject,
  type ReconcileContext,
  type StatefulSet,
} from '@sluice/runtime';
import { truncateMessage } from '../sanitize-text.ts';

// When the API server rejects a pod, for example because of a ResourceQuota, the StatefulSet and Job controllers report it only in an event.

/**
 * How long a StatefulSet may lack a pod before the operator reads its events for a rejection, and how often the
 * operator reads them again.
 */
export const REJECTED_PODS_MS = 15_000;
/**
 * How far before the condition's transition time to search for pod rejection events, because the API server can reject
 * a pod before the condition reports it as missing.
 */
const SLACK_MS = 5_000;

export function lacksPods(statefulSet: StatefulSet | undefined): statefulSet is StatefulSet {
  return statefulSet !== undefined && (statefulSet.status?.replicas ?? 0) < (statefulSet.spec?.replicas ?? 0);
}

/**
 * The API server's reason for rejecting a pod of `statefulSet` since `condition` stopped being True. Returns undefined if no pod is
 * missing, none was rejected, or the events cannot be read.
 */
export async function podRejection(
  ctx: ReconcileContext,
  statefulSet: StatefulSet | undefined,
  condition: Condition | undefined,
): Promise<string | undefined> {
  if (!lacksPods(statefulSet) || condition === undefined || condition.status === 'True') return undefined;
  const sinceMs = Date.parse(condition.lastTransitionTime);
  return ctx.nowMs - sinceMs >= REJECTED_PODS_MS ? lastRejection(ctx, statefulSet, sinceMs - SLACK_MS) : undefined;
}

/** The API server's latest reason for rejecting a pod of `owner`. Undefined if there is none or the events cannot be read. */
export async function lastRejection(
  { client, signal }: ReconcileContext,
  owner: KubeObject,
  sinceMs = 0,
): Promise<string | undefined> {
  const { namespace = '', uid } = owner.metadata;
  try {
    const fieldSelector = `regarding.uid=${uid},reason=FailedCreate`;
    const { items } = await client.list(Event, { namespace, fieldSelector, signal });
    const latest = items
      .filter((event) => lastSeenMs(event) >= sinceMs)
      .toSorted((a, b) => lastSeenMs(a) - lastSeenMs(b))
      .at(-1);
    return latest?.note === undefined ? undefined : truncateMessage(latest.note);
  } catch (error) {
    if (error instanceof KubeApiError) return undefined;
    throw error;
  }
}

function lastSeenMs({ series, deprecatedLastTimestamp, eventTime }: Event): number {
  return Date.parse(series?.lastObservedTime ?? deprecatedLastTimestamp ?? eventTime ?? '');
}
