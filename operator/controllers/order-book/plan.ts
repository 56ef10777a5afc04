import { isDeepStrictEqual } from 'node:util';
import { exposureRequeueMs } from '../children/exposure.ts';
import { lacksPods, REJECTED_PODS_MS } from '../children/rejected-pods.ts';
import type { Rejection } from '../framework/acceptance.ts';
import { channelRequeueMs } from '../framework/release-channel.ts';
import { highWaterStep } from '../framework/status-throttle.ts';
import { idleStateOf } from './activity.ts';
import { assess } from './assess.ts';
import { effectiveOf } from './effective.ts';
import type { BookPlan } from './effects.ts';
import { eventsOf } from './events.ts';
import { withRoutes } from './expose.ts';
import { type Changes, converge, deleteVolumes, whileRejected } from './lifecycle/changes.ts';
import { finalize, isDeletionDue } from './lifecycle/deletion.ts';
import type { Model } from './model.ts';
import type { Effective, Observed } from './observed.ts';
import { statusOf } from './status.ts';
import { encodeState } from './transition/state.ts';
import { volumeRecheckMs } from './volumes/repairs.ts';

const NEXT_STEP_MS = 50;
const WAIT_FOR_OTHERS_MS = 1_000;
const WAIT_FOR_SOURCE_MS = 10_000;
/** Upper bound of the requeue delay, because timers do not support much longer delays. */
const MAX_WAIT_MS = 86_400_000;

/**
 * Computes the desired state from the observed state, without side effects. `rejection` is the reason why a previous
 * plan, computed without it, could not be applied.
 */
export function plan(observed: Observed, nowMs: number, rejection?: Rejection): BookPlan {
  const effective = effectiveOf(observed, nowMs);
  const model = assess(effective, nowMs, rejection);
  if (isDeletionDue(effective, nowMs)) return finalize(effective, model);
  const changes = withRoutes(changesOf(effective, model, nowMs), effective, model);
  return planWithStatus(effective, model, nowMs, changes);
}

/** The members enforce a pause, a fence or a data loss themselves, from the directives in their Leases. */
function changesOf(observed: Effective, model: Model, nowMs: number): Changes {
  if (model.rejection !== undefined) return whileRejected(observed, model);
  if (observed.book.state.step === 'DeletingVolumes') return deleteVolumes(observed, model);
  return converge(observed, model, nowMs, model.idleness?.shouldHibernate === true ? 'stopped' : 'running');
}

function planWithStatus(observed: Effective, model: Model, nowMs: number, changes: Changes): BookPlan {
  const { book, highWaterDueInMs } = observed;
  const idle = idleStateOf(observed, model, nowMs);
  const status = statusOf(observed, model, idle, nowMs);
  const { after, waitMs } = highWaterStep(model.throttled.moved, highWaterDueInMs);
  const delays = [waitMs, idle.recheckMs, changes.delayMs, ...requeueDelays(observed, model, nowMs)];
  const waits = delays.filter((wait) => wait !== undefined);
  return {
    before: changes.before,
    apply: changes.apply,
    delete: changes.delete,
    status,
    finalizer: true,
    events: eventsOf(book, status, model),
    after: [...after, ...changes.after],
    ...(waits.length > 0 && { requeueAfterMs: Math.min(MAX_WAIT_MS, ...waits) }),
  };
}

/** Returns the requeue delays in milliseconds for changes that trigger no watch event. */
function requeueDelays(
  observed: Effective,
  { recovery, idleness, nodes, transition, lifecycle, exposure, isConverting, rejection }: Model,
  nowMs: number,
): (number | undefined)[] {
  const { book, statefulSet, backup, channelState } = observed;
  return [
    // The plan acts on the stored step of a transition, and a status write triggers no reconcile.
    isDeepStrictEqual(encodeState(transition.next), encodeState(book.state)) ? undefined : NEXT_STEP_MS,
    lifecycle.phase === 'Pausing' || lifecycle.phase === 'DeletingVolumes' ? WAIT_FOR_OTHERS_MS : undefined,
    // A deletion waits only for a limited time.
    book.metadata.deletionTimestamp === undefined ? undefined : WAIT_FOR_OTHERS_MS,
    volumeRecheckMs(observed),
    // Poll during a restore, because changes to the OrderBook that is restored from do not trigger a reconcile of this
    // one.
    recovery.isRunning ? WAIT_FOR_SOURCE_MS : undefined,
    recovery.awaitsStatus ? WAIT_FOR_OTHERS_MS : undefined,
    lacksPods(statefulSet) || lacksPods(backup.statefulSet) ? REJECTED_PODS_MS : undefined,
    // ResourceQuotas are not watched.
    isConverting && rejection !== undefined ? REJECTED_PODS_MS : undefined,
    idleness?.shouldHibernate === false ? idleness.leftMs : undefined,
    channelRequeueMs(channelState, nowMs),
    exposureRequeueMs(exposure),
    nodes.recheckMs,
  ];
}
