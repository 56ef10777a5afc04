import { isDeepStrictEqual } from 'node:util';
import type { OrderBook, OrderBookStatus } from '@sluice/api';
import { memberName, ordinalOf } from '@sluice/contract';
import { controllerOf, type PlannedApply, type PlannedDelete, type Pod } from '@sluice/runtime';
import { isolationOf, obsoletePolicy } from '../children/network-policy.ts';
import { lacksPods, REJECTED_PODS_MS } from '../children/rejected-pods.ts';
import { requestedImage } from '../children/workload-container.ts';
import type { Rejection } from '../framework/acceptance.ts';
import { isOrphaning } from '../framework/orphaning.ts';
import type { KindPlan } from '../framework/reconcile-kind.ts';
import { channelRequeueMs, DATA_VERSION_ANNOTATION, withChannelVersion } from '../framework/release-channel.ts';
import { highWaterStep } from '../framework/status-throttle.ts';
import { idleStateOf } from './activity.ts';
import { assess, type Model } from './assess.ts';
import { stuckBackupPod } from './backup/backup-pod.ts';
import { pendingRequests, syncBackupRecords } from './backup/backup-records.ts';
import { recoveryTarget } from './backup/recovery.ts';
import type { BookEffect } from './effects.ts';
import { eventsOf } from './events.ts';
import { isReplicated, sizeOf } from './members/replication.ts';
import { mainServiceSelector, roleLabels } from './members/roles.ts';
import { nextReplacement, type RollingStep, rollingStep } from './members/rolling-update.ts';
import { adminSocketWanted, childrenOf } from './objects.ts';
import type { Observed } from './observed.ts';
import { statusOf } from './status.ts';
import { withSupportedSettings } from './trading/support.ts';
import { obsoleteData, requestSnapshot, transitionAnnotations, withTransition } from './transition/apply.ts';
import { changedClaims, templateStorage } from './volumes/claims.ts';
import { withGrownSize } from './volumes/growth.ts';
import { volumeRecheckMs, volumeRepairs } from './volumes/repairs.ts';
import { claimTemplateChange, recreatedStorage } from './volumes/replacement.ts';
import { retentionSettled, settleUnusedClaims } from './volumes/retention.ts';

export type BookPlan = KindPlan<OrderBookStatus, BookEffect>;

const NEXT_STEP_MS = 50;
const WAIT_FOR_OTHERS_MS = 1_000;
const WAIT_FOR_SOURCE_MS = 10_000;
/** Upper bound of the requeue delay, because timers do not support much longer delays. */
const MAX_WAIT_MS = 86_400_000;
/** The member and pod counts during a restore. The other members copy the first member's data afterward. */
const singleMember = { members: 1, pods: 1 } as const;

/**
 * Computes the desired state from the observed state, without side effects. `rejection` is the reason why a previous
 * plan, computed without it, could not be applied.
 */
export function plan(everything: Observed, nowMs: number, rejection?: Rejection): BookPlan {
  const own = withDataVersions(withMembersOnly({ ...everything, book: withTransition(everything.book) }));
  const observed = withSupportedSettings({ ...own, book: withChannelVersion(withGrownSize(own), own, nowMs) });
  const { book, highWaterDueInMs } = observed;
  if (book.metadata.deletionTimestamp !== undefined) return finalize(observed);
  const model = assess(observed, nowMs, rejection);
  const accepts = model.rejection === undefined && model.image !== undefined;
  const idle = idleStateOf(observed, model, nowMs);
  const status = statusOf(observed, model, idle, nowMs);
  const { after, waitMs } = highWaterStep(model.throttled.moved, highWaterDueInMs);
  const rolling = rollingStepOf(observed, model, nowMs);
  const delays = [waitMs, idle.recheckMs, rolling?.delayMs, ...requeueDelays(observed, model, nowMs)];
  const waits = delays.filter((wait) => wait !== undefined);
  const orphaning = accepts ? claimTemplateChange(observed) : undefined;
  return {
    before: orphaning === undefined ? [] : [orphaning],
    apply: accepts ? desiredChildren(observed, model, model.image, orphaning !== undefined, rolling) : [],
    delete: accepts && orphaning === undefined ? unwanted(observed, model, nowMs, rolling) : [],
    status,
    finalizer: true,
    events: eventsOf(book, status, model),
    after: [
      ...after,
      ...(accepts ? [...syncBackupRecords(observed), ...requestSnapshot(observed, model.transition)] : []),
    ],
    ...(waits.length > 0 && { requeueAfterMs: Math.min(MAX_WAIT_MS, ...waits) }),
  };
}

/** Returns the requeue delays in milliseconds for changes that trigger no watch event. */
function requeueDelays(
  observed: Observed,
  { recovery, idleness, channelState, nodes, transition }: Model,
  nowMs: number,
): (number | undefined)[] {
  const { book, statefulSet, backup } = observed;
  return [
    // The plan acts on the stored step of a transition, and a status write triggers no reconcile.
    isDeepStrictEqual(transition.next, book.status?.transition) ? undefined : NEXT_STEP_MS,
    transition.next?.phase === 'Pausing' || isDeletingVolumes(book) ? WAIT_FOR_OTHERS_MS : undefined,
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

function unwanted(observed: Observed, model: Model, nowMs: number, rolling: RollingStep | undefined): PlannedDelete[] {
  const { book, networkPolicy, backup } = observed;
  if (isDeletingVolumes(book)) return obsoleteData(observed);
  const repairs = volumeRepairs(observed, model.report?.holder ?? '', nowMs);
  if (repairs.length > 0) return repairs;
  return [
    ...obsoletePolicy(model.isolation, book, networkPolicy),
    ...obsoletePolicy(model.isolation, book, backup.networkPolicy),
    ...(rolling === undefined
      ? []
      : nextReplacement({ ...observed, pods: controlledPods(observed) }, model.report?.holder ?? '', nowMs, rolling)),
    ...stuckBackupPod(backup.statefulSet, backup.pod),
  ];
}

function isDeletingVolumes({ status }: OrderBook): boolean {
  return status?.transition?.phase === 'DeletingVolumes';
}

function rollingStepOf(observed: Observed, { isReplicated, report }: Model, nowMs: number): RollingStep | undefined {
  return isReplicated
    ? rollingStep({ ...observed, pods: controlledPods(observed) }, report?.holder ?? '', nowMs)
    : undefined;
}

/** Returns the pods that the StatefulSet controls. A foreign pod can have a member's name that is not in use. */
function controlledPods({ statefulSet, pods }: Observed): readonly Pod[] {
  return pods.filter((pod) => statefulSet !== undefined && controllerOf(pod)?.uid === statefulSet.metadata.uid);
}

function desiredChildren(
  observed: Observed,
  model: Model,
  image: string,
  isRecreated: boolean,
  rolling: RollingStep | undefined,
): PlannedApply[] {
  const { report, isolation, isReplicated, recovery, standby, nodes, data, idleness } = model;
  const { book, statefulSet, lease, backup, source, claimHolder } = observed;
  const isStopped = idleness?.shouldHibernate === true || isDeletingVolumes(book);
  const annotations = transitionAnnotations(book);
  const size = recovery.isRunning ? singleMember : sizeOf(book, statefulSet, lease);
  const leader = report === undefined || report.holder === '' ? memberName(book.metadata.name, 0) : report.holder;
  const place = recovery.isRunning ? recoveryTarget(book, source) : undefined;
  const children = childrenOf(book, {
    image,
    platform: observed.platform,
    live: statefulSet,
    leader,
    roleSelector: mainServiceSelector(rolling?.withdrawal),
    templateStorage: isRecreated ? recreatedStorage(observed) : templateStorage(book, statefulSet),
    isolation,
    hasAdminSocket: adminSocketWanted(book, image, statefulSet),
    size: isStopped ? { ...size, pods: 0 } : size,
    isReplicated,
    backup: {
      live: backup.statefulSet,
      isPaused: isStopped || recovery.isRunning,
      timeline: data.timeline,
      requests: pendingRequests(backup.resources),
      annotations: annotations.backup,
    },
    recovery: place && { place, claimHolder },
    leaseAnnotations: { ...data.annotations, ...standby?.annotations, ...nodes.annotations, ...annotations.leader },
  });
  // The pods and claims have no owner until the new StatefulSet has adopted them.
  if (isRecreated) return children.slice(-1).map((child) => ({ ...child, observed: undefined }));
  if (isDeletingVolumes(book)) return children.filter(({ object }) => object.kind === 'StatefulSet');
  return [
    ...children,
    ...(isReplicated && statefulSet !== undefined
      ? roleLabels(statefulSet, controlledPods(observed), report?.holder ?? '', rolling?.withdrawal)
      : []),
    ...changedClaims(observed, recovery.stamp),
  ];
}

/**
 * Plans the deletion of an OrderBook. The garbage collector deletes the children, and the volumes follow the current
 * `spec.deletionPolicy`. A policy change made just before the deletion must reach the claims before the finalizer is
 * removed.
 */
function finalize({ book, statefulSet, claims, images, platform, lease, backup }: Observed): BookPlan {
  const nothing = { before: [], delete: [], status: undefined, events: [], after: [] };
  if (statefulSet === undefined || isOrphaning(book) || retentionSettled(book, statefulSet, claims))
    return { ...nothing, apply: [], finalizer: false };
  // The StatefulSet is about to be deleted, so keep its image. Only the retention policy still needs to change.
  const image = requestedImage(statefulSet) ?? images[book.spec.version] ?? '';
  const size = sizeOf(book, statefulSet, lease);
  const unused = settleUnusedClaims(book, statefulSet, claims, size.pods);
  const children = childrenOf(book, {
    image,
    platform,
    live: statefulSet,
    leader: memberName(book.metadata.name, 0),
    templateStorage: templateStorage(book, statefulSet),
    isolation: isolationOf(book, statefulSet),
    hasAdminSocket: adminSocketWanted(book, image, statefulSet),
    size,
    isReplicated: isReplicated(book, statefulSet),
    backup: { live: backup.statefulSet, isPaused: true, timeline: 1, requests: [] },
    recovery: undefined,
    leaseAnnotations: {},
  });
  return {
    ...nothing,
    before: unused.release,
    apply: children.slice(-1),
    delete: unused.delete,
    finalizer: true,
    requeueAfterMs: WAIT_FOR_OTHERS_MS,
  };
}
