/**
 * Records which revision has taken over, that is, has received all traffic. From then on, only an abort, an undo or a
 * failure returns clients to an earlier revision. The record is on the ReplicaSets, so it outlasts the status.
 */
import type { AppDeployment } from '@sluice/api';
import type { ReplicaSet } from '@sluice/runtime';
import { TAKEOVER_ANNOTATION } from '../names.ts';
import type { Observed } from '../observe.ts';
import { routedWeight, selectedRevision } from '../traffic/observed-route.ts';
import { revisionOfSet } from './revision-hash.ts';
import type { Revision } from './revisions.ts';

export interface Succession {
  /** The hash of the revision that an abort returns to. */
  readonly stableHash: string | undefined;
  /** The hash of the revision that took over last. It is the stable one, unless the rollout in effect has taken over. */
  readonly incumbent: string | undefined;
}

/**
 * Decides which revision is stable. One that has taken over becomes stable as soon as the spec describes a third
 * revision. A suspended spec has that effect only if no stable pods are kept for an abort.
 */
export function successionOf(
  observed: Observed,
  all: readonly Revision[],
  hash: string,
  isSuspended: boolean,
): Succession {
  const { stableRevision } = observed.app.status ?? {};
  const successor = successorOf(observed, all);
  const keepsStablePods = all.some(({ revision, requested }) => revision === stableRevision && requested > 0);
  const isUndone = hash === stableRevision && !isSuspended;
  if (successor === undefined || isUndone) return { stableHash: stableRevision, incumbent: stableRevision };
  const isSuperseded = hash !== successor && hash !== stableRevision && !(isSuspended && keepsStablePods);
  return { stableHash: isSuperseded ? successor : stableRevision, incumbent: successor };
}

/** Returns the revision of the last rollout if it has taken over, now or earlier. Without a status, any revision. */
function successorOf(observed: Observed, all: readonly Revision[]): string | undefined {
  const { currentRevision, lastRollout } = observed.app.status ?? {};
  if (lastRollout?.aborted !== undefined) return undefined;
  const candidates = all.filter(({ revision }) => revision === (currentRevision ?? revision));
  const takingOver = candidates.find((one) => hasAllTraffic(observed, one, all));
  return takingOver?.revision ?? recordedSuccessor(observed.app, observed.replicaSets);
}

/** Returns the revision of the last rollout if its takeover is on record. Without a status, that of the last takeover. */
export function recordedSuccessor({ status }: AppDeployment, replicaSets: readonly ReplicaSet[]): string | undefined {
  const recorded = lastTakeover(replicaSets).revision;
  if (status?.lastRollout === undefined) return recorded;
  return status.lastRollout.aborted === undefined && recorded === status.currentRevision ? recorded : undefined;
}

/** Whether the Service, the route or the pod counts give all traffic to `one`. Unready pods of others prove nothing. */
function hasAllTraffic(observed: Observed, one: Revision, all: readonly Revision[]): boolean {
  if (one.requested === 0 || one.ready === 0) return false;
  if (selectedRevision(observed) === one.revision || routedWeight(observed, one) === 100) return true;
  // The first revision is alone from the start, so it must also be fully available.
  const isUp = observed.app.status?.stableRevision !== undefined || one.available >= one.requested;
  return isUp && all.every((other) => other === one || other.requested === 0);
}

/** Returns the annotation that records the takeover of `revision`, or undefined if that is the last one on record. */
export function takeoverRecord(
  revision: string,
  replicaSets: readonly ReplicaSet[],
): Record<string, string> | undefined {
  const last = lastTakeover(replicaSets);
  return last.revision === revision ? undefined : { [TAKEOVER_ANNOTATION]: String(last.number + 1) };
}

function lastTakeover(replicaSets: readonly ReplicaSet[]): { revision?: string; number: number } {
  let last: { revision?: string; number: number } = { number: 0 };
  for (const replicaSet of replicaSets) {
    const number = Number(replicaSet.metadata.annotations?.[TAKEOVER_ANNOTATION]);
    if (Number.isSafeInteger(number + 1) && number > last.number)
      last = { revision: revisionOfSet(replicaSet), number };
  }
  return last;
}
