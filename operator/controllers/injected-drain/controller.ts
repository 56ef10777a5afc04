import { AGENT_LABEL, outcomesOf, type PollDrain, pollDrain, shortDeadlineSeconds, shortenDrain } from '@sluice/drain';
import {
  type Clock,
  type Controller,
  controller,
  controllerOf,
  done,
  type KubeObject,
  keyOf,
  type ObjectKey,
  Pod,
  type ReconcileContext,
  ReplicaSet,
  type Result,
  requeueAfter,
  systemClock,
} from '@sluice/runtime';
import { DrainLog } from './drain-log.ts';
import { completionEvents, skippedEvents } from './events.ts';

export const INJECTED_DRAIN = 'injecteddrain';
const POLL_MS = 2_000;

export interface InjectedDrainOptions {
  /** Receives the drains, for the metrics. */
  readonly drains?: DrainLog;
  readonly poll?: PollDrain;
  readonly shorten?: typeof shortenDrain;
  readonly clock?: Clock;
}

/**
 * Creates the controller that reports the drains of pods with an injected agent. It writes only events. It sets no
 * finalizer, because a stopped operator would then keep a StatefulSet from replacing its pods. A drain that ends while
 * no operator runs is therefore not reported.
 */
export function injectedDrainController({
  poll = pollDrain,
  shorten = shortenDrain,
  clock = systemClock,
  drains = new DrainLog(clock),
}: InjectedDrainOptions): Controller {
  const labels = { [AGENT_LABEL]: true } as const;
  // A pod is deleted moments after its drain report appears, so the cache may no longer have it when it is reconciled.
  const remember = (pod: Pod): boolean => drains.remember(pod);

  async function reconcile(key: ObjectKey, ctx: ReconcileContext): Promise<Result> {
    const cached = ctx.cache.get(Pod, key);
    if (cached?.status?.phase === 'Pending') {
      for (const event of skippedEvents(cached)) ctx.event(await workloadObject(ctx, cached), event);
    }
    let result = done();
    for (const drain of drains.named(key)) {
      const { pod } = drain;
      if (pod.metadata.uid === cached?.metadata.uid) {
        const report = await poll(pod);
        drain.open = report?.open ?? drain.open;
        const seconds = shortDeadlineSeconds(pod);
        if (seconds !== undefined && (report?.deadlineSeconds ?? 0) > seconds) await shorten(pod, seconds);
        result = requeueAfter(POLL_MS);
        continue;
      }
      const outcomes = outcomesOf(pod, drain.open);
      const workload = await workloadObject(ctx, pod);
      for (const event of completionEvents(pod, outcomes)) ctx.event(workload, event);
      drains.complete(pod, outcomes);
    }
    return result;
  }

  return controller(Pod, { name: INJECTED_DRAIN, labels })
    .watches(Pod, (pod) => [keyOf(pod)], { labels, predicate: remember })
    .concurrency(8)
    .reconcile(reconcile);
}

/** Returns the object that gets the pod's events. `kubectl describe` finds events by UID, and the pod will be gone. */
async function workloadObject({ client, signal }: ReconcileContext, pod: Pod): Promise<KubeObject> {
  const { namespace = '' } = pod.metadata;
  const owner = controllerOf(pod);
  if (owner === undefined) return pod;
  const replicaSet =
    owner.kind === ReplicaSet.kind
      ? await client.get(ReplicaSet, { namespace, name: owner.name }, { signal })
      : undefined;
  const { apiVersion, kind, name, uid } = (replicaSet && controllerOf(replicaSet)) ?? owner;
  return { apiVersion, kind, metadata: { namespace, name, uid } };
}
