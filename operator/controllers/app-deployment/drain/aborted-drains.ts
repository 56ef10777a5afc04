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

/**
 * Returns the effect that moves clients off an aborted revision. Kubernetes cannot shorten a running preStop hook, so
 * the agents are told directly.
 */
export function shortenedDrains({ app, pods, live }: Observed, { all, last, stepState }: Model): ShortenDrains[] {
  const { rollbackTarget, statusFields } = stepState;
  const isAborting = rollbackTarget !== undefined && statusFields.aborted !== undefined;
  const aborted = all.filter((one) => {
    const isAbortedNow = isAborting && one !== rollbackTarget && (one === last || one.hasSpecCode);
    return isAbortedNow || recordedAbort(one.replicaSet) !== undefined;
  });
  const { abortDeadlineSeconds: seconds = ABORT_DEADLINE_SECONDS } = app.spec.drain;
  const late = pods.filter(
    (pod) =>
      aborted.some(({ revision }) => revision === revisionOfPod(pod)) &&
      (live.get(pod.metadata.name)?.deadlineSeconds ?? 0) > seconds,
  );
  return late.length === 0 ? [] : [{ kind: 'ShortenDrains', pods: late, seconds }];
}
