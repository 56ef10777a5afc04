import { shortDeadlineSeconds } from '@sluice/drain';
import type { Pod } from '@sluice/runtime';
import type { Model } from '../assess.ts';
import type { Observed } from '../observe.ts';
import { revisionOfPod } from '../pods.ts';
import { recordedAbort } from '../rollout/rollback.ts';

/** Tells the drain agents of `pods` to end their drains `seconds` after they began. */
export interface ShortenDrains {
  readonly kind: 'ShortenDrains';
  readonly pods: readonly Pod[];
  readonly seconds: number;
}

const ABORT_DEADLINE_SECONDS = 30;
const NO_LIMIT = Number.POSITIVE_INFINITY;

/**
 * Returns the effects that end drains early: to move clients off an aborted revision, and to leave an app its part of a
 * short grace period. Kubernetes cannot shorten a running preStop hook, so the agents are told directly.
 */
export function shortenedDrains({ app, pods, live }: Observed, { all, last, state, position }: Model): ShortenDrains[] {
  const isAborting = state.kind === 'rollingBack' && position.aborted !== undefined;
  const aborted = all.filter((one) => {
    const isAbortedNow = isAborting && one !== state.target && (one === last || one.hasSpecCode);
    return isAbortedNow || recordedAbort(one.replicaSet) !== undefined;
  });
  const { abortDeadlineSeconds = ABORT_DEADLINE_SECONDS } = app.spec.drain;
  const deadlineOf = (pod: Pod): number => {
    const isAborted = aborted.some(({ revision }) => revision === revisionOfPod(pod));
    return Math.min(shortDeadlineSeconds(pod) ?? NO_LIMIT, isAborted ? abortDeadlineSeconds : NO_LIMIT);
  };
  const late = pods.filter((pod) => {
    const report = live.get(pod.metadata.name);
    return report?.phase === 'holding' && (report.deadlineSeconds ?? 0) > deadlineOf(pod);
  });
  return [...Map.groupBy(late, deadlineOf)].map(([seconds, group]) => ({
    kind: 'ShortenDrains',
    pods: group,
    seconds,
  }));
}
