import { isDeepStrictEqual } from 'node:util';
import { exposureRequeueMs } from '../children/exposure.ts';
import { lacksPods, REJECTED_PODS_MS } from '../children/rejected-pods.ts';
import type { Rejection } from '../framework/acceptance.ts';
import { channelRequeueMs } from '../framework/release-channel.ts';
import { highWaterStep } from '../framework/status-throttle.ts';
import { assess, type Model } from './assess.ts';
import { changesOf, NO_CHANGES } from './children/changes.ts';
import { changesBeforeDeletion } from './children/deletion-policy.ts';
import { assessExposure, routeChanges } from './children/routes.ts';
import { effectiveOf } from './effective.ts';
import type { BookPlan } from './effects.ts';
import { isConverting } from './file-journal/conversion.ts';
import { isTerminating } from './members/pods.ts';
import type { Observed } from './observed.ts';
import type { LiveState } from './states/state.ts';
import { step } from './states/step.ts';
import { idleStateOf } from './status/activity.ts';
import { eventsOf } from './status/events.ts';
import { statusOf } from './status/status.ts';
import { encodeTransition } from './transition/transition.ts';
import { volumeRecheckMs } from './volumes/repairs.ts';

const NEXT_STEP_MS = 50;
const WAIT_FOR_OTHERS_MS = 1_000;
const WAIT_FOR_SOURCE_MS = 10_000;
/** Upper bound of the requeue delay, because timers do not support much longer delays. */
const MAX_WAIT_MS = 86_400_000;

/** Computes the desired state without side effects. `rejection` is why the previous plan could not be applied. */
export function plan(observed: Observed, nowMs: number, rejection?: Rejection): BookPlan {
  const model = assess(effectiveOf(observed, nowMs), nowMs);
  const state = step(model, rejection);
  if (state.phase !== 'Deleting') return planWithStatus(model, state);
  const changes = changesBeforeDeletion(model, state.progress);
  if (changes === undefined) return { ...NO_CHANGES, status: undefined, events: [], finalizer: false };
  return { ...changes, status: undefined, events: [], finalizer: true, requeueAfterMs: WAIT_FOR_OTHERS_MS };
}

function planWithStatus(model: Model, state: LiveState): BookPlan {
  const exposure = assessExposure(model, state);
  const routes = routeChanges(model, state, exposure);
  const changes = changesOf(model, state);
  const idle = idleStateOf(model, state);
  const status = statusOf(model, state, exposure, idle);
  const { after, waitMs } = highWaterStep(model.throttled.moved, model.highWaterDueInMs);
  const delays = [waitMs, idle.recheckMs, changes.delayMs, exposureRequeueMs(exposure), ...requeueDelays(model, state)];
  const waits = delays.filter((wait) => wait !== undefined);
  return {
    before: changes.before,
    apply: [...changes.apply, ...routes.apply],
    delete: [...changes.delete, ...routes.delete],
    status,
    finalizer: true,
    events: eventsOf(model.book, status, model.isRollingOut),
    after: [...after, ...changes.after],
    ...(waits.length > 0 && { requeueAfterMs: Math.min(MAX_WAIT_MS, ...waits) }),
  };
}

/** Returns the requeue delays in milliseconds for changes that trigger no watch event. */
function requeueDelays(model: Model, { phase, progress }: LiveState): (number | undefined)[] {
  const { book, statefulSet, backup } = model;
  const { transition, recovery } = progress;
  const hasAdvanced = !isDeepStrictEqual(encodeTransition(transition.next), encodeTransition(book.transition));
  return [
    // The plan acts on the stored step of a transition, and a status write triggers no reconcile.
    hasAdvanced ? NEXT_STEP_MS : undefined,
    phase === 'Pausing' || phase === 'DeletingVolumes' ? WAIT_FOR_OTHERS_MS : undefined,
    // A deletion waits only for a limited time.
    isTerminating(book) ? WAIT_FOR_OTHERS_MS : undefined,
    volumeRecheckMs(model),
    // Changes to the OrderBook that is restored from do not trigger a reconcile of this one.
    recovery.isRunning ? WAIT_FOR_SOURCE_MS : undefined,
    recovery.awaitsStatus ? WAIT_FOR_OTHERS_MS : undefined,
    lacksPods(statefulSet) || lacksPods(backup.statefulSet) ? REJECTED_PODS_MS : undefined,
    // ResourceQuotas are not watched.
    phase === 'Rejected' && isConverting(model, recovery.isRunning) ? REJECTED_PODS_MS : undefined,
    progress.hibernatesInMs,
    channelRequeueMs(model.channelState, model.nowMs),
    model.nodes.recheckMs,
  ];
}
