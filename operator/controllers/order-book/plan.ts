import { isDeepStrictEqual } from 'node:util';
import { ordinalOf } from '@sluice/contract';
import { lacksPods, REJECTED_PODS_MS } from '../children/rejected-pods.ts';
import type { Rejection } from '../framework/acceptance.ts';
import { channelRequeueMs, DATA_VERSION_ANNOTATION, withChannelVersion } from '../framework/release-channel.ts';
import { highWaterStep } from '../framework/status-throttle.ts';
import { idleStateOf } from './activity.ts';
import { assess } from './assess.ts';
import type { BookPlan } from './effects.ts';
import { eventsOf } from './events.ts';
import { type Changes, converge, deleteVolumes, NO_CHANGES } from './lifecycle/changes.ts';
import { finalize } from './lifecycle/deletion.ts';
import { withRecordedStatus } from './lifecycle/records.ts';
import type { Model } from './model.ts';
import type { Observed } from './observed.ts';
import { statusOf } from './status.ts';
import { withSupportedSettings } from './trading/support.ts';
import { withTransition } from './transition/apply.ts';
import { withGrownSize } from './volumes/growth.ts';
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
export function plan(everything: Observed, nowMs: number, rejection?: Rejection): BookPlan {
  const own = withDataVersions(
    withMembersOnly({ ...everything, book: withTransition(withRecordedStatus(everything)) }),
  );
  const observed = withSupportedSettings({ ...own, book: withChannelVersion(withGrownSize(own), own, nowMs) });
  const model = assess(observed, nowMs, rejection);
  const withStatus = (changes: Changes): BookPlan => planWithStatus(observed, model, nowMs, changes);
  switch (model.lifecycle.phase) {
    case 'Deleting':
      return finalize(observed, model);
    case 'Rejected':
      return withStatus(NO_CHANGES);
    case 'DeletingVolumes':
      return withStatus(deleteVolumes(observed, model));
    case 'Hibernated':
      return withStatus(converge(observed, model, nowMs, 'stopped'));
    // The members enforce these phases themselves, from the directives in their Leases.
    case 'Closing':
    case 'Fenced':
    case 'DataLost':
    case 'Pausing':
    case 'Demoted':
    case 'Promoting':
    case 'Standby':
    case 'Restoring':
    case 'VolumeFull':
    case 'CheckingFence':
    case 'Progressing':
    case 'Serving':
      return withStatus(converge(observed, model, nowMs, 'running'));
  }
}

function planWithStatus(observed: Observed, model: Model, nowMs: number, changes: Changes): BookPlan {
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
  observed: Observed,
  { recovery, idleness, channelState, nodes, transition, lifecycle }: Model,
  nowMs: number,
): (number | undefined)[] {
  const { book, statefulSet, backup } = observed;
  return [
    // The plan acts on the stored step of a transition, and a status write triggers no reconcile.
    isDeepStrictEqual(transition.next, book.status?.transition) ? undefined : NEXT_STEP_MS,
    lifecycle.phase === 'Pausing' || lifecycle.phase === 'DeletingVolumes' ? WAIT_FOR_OTHERS_MS : undefined,
    volumeRecheckMs(observed),
    // Poll during a restore, because changes to the OrderBook that is restored from do not trigger a reconcile of this
    // one.
    recovery.isRunning ? WAIT_FOR_SOURCE_MS : undefined,
    recovery.awaitsStatus ? WAIT_FOR_OTHERS_MS : undefined,
    lacksPods(statefulSet) || lacksPods(backup.statefulSet) ? REJECTED_PODS_MS : undefined,
    idleness?.shouldHibernate === false ? idleness.leftMs : undefined,
    channelRequeueMs(channelState, nowMs),
    nodes.recheckMs,
  ];
}

/** Keeps only the pods and claims that have a member's name. Any user can copy the labels, but names are unique. */
function withMembersOnly(observed: Observed): Observed {
  const { name } = observed.book.metadata;
  return {
    ...observed,
    pods: observed.pods.filter((pod) => ordinalOf(name, pod.metadata.name) !== undefined),
    claims: observed.claims.filter((claim) => ordinalOf(`data-${name}`, claim.metadata.name) !== undefined),
  };
}

function withDataVersions(observed: Observed): Observed {
  const { book, claims, source } = observed;
  const ofClaims = claims.map(({ metadata }) => metadata.annotations?.[DATA_VERSION_ANNOTATION]);
  return { ...observed, dataVersions: [...ofClaims, book.spec.bootstrap && source?.status?.version] };
}
