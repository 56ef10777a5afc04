import type { SequenceCounterStatus } from '@sluice/api';
import { DESTINATION_KEY, replicaOrdinalOf } from '@sluice/contract';
import { isOwn, Lease, type PlannedApply, type PlannedDelete, selectsLabels } from '@sluice/runtime';
import { exposureRequeueMs } from '../children/exposure.ts';
import { obsoletePolicy } from '../children/network-policy.ts';
import { obsoleteRoutes } from '../children/routes.ts';
import type { Rejection } from '../framework/acceptance.ts';
import type { KindPlan } from '../framework/reconcile-kind.ts';
import { channelRequeueMs, DATA_VERSION_ANNOTATION, withChannelVersion } from '../framework/release-channel.ts';
import { type HighWaterWritten, highWaterStep } from '../framework/status-throttle.ts';
import { idleStateOf } from './activity.ts';
import { assess, type Model } from './assess.ts';
import { isBound, isUnverified, needsBinding, referenceTo } from './binding.ts';
import { eventsOf } from './events.ts';
import { disposeLedger, type LedgerDisposal } from './finalize.ts';
import { firstLedger, raisedLedger, readLedger } from './ledger.ts';
import { ledgerLabels } from './names.ts';
import { type ChildrenInput, childrenOf, routesOf, stoppedStatefulSet } from './objects.ts';
import type { Observed } from './observe.ts';
import { originAnnotations, originOf } from './origin.ts';
import { currentDestination, destinationOf } from './placement.ts';
import { type PredecessorChange, predecessorChange } from './predecessor.ts';
import { numbersStatus, statusOf } from './status.ts';
import { withUpgradeReplica } from './upgrade-replica.ts';

/**
 * A change to an existing ledger. It runs before the rest of the plan and never uses server-side apply, which would
 * overwrite the high-water marks.
 */
export type LedgerChange =
  /** Replaces the observed Lease with a compare-and-swap. */
  | { readonly kind: 'ReplaceLedger'; readonly lease: Lease }
  /**
   * Restores the labels by which the operator's caches select the ledger. `lease` has all of them, and no high-water
   * marks.
   */
  | { readonly kind: 'LabelLedger'; readonly lease: Lease }
  /** Tells the replicas to migrate the ledger. `lease` has the destination annotation, and no high-water marks. */
  | { readonly kind: 'SendLedger'; readonly lease: Lease }
  | LedgerDisposal;

export type CounterEffect = LedgerChange | PredecessorChange | HighWaterWritten;
export type CounterPlan = KindPlan<SequenceCounterStatus, CounterEffect>;

const NEXT_STEP_MS = 50;
const WAIT_FOR_PODS_MS = 2_000;
const WAIT_FOR_COLLECTOR_MS = 1_000;

const nothing = { apply: [], delete: [], status: undefined, events: [], after: [] };

/**
 * Computes the desired state from the observed state, without side effects. `rejection` is the reason why a previous
 * plan, computed without it, could not be applied.
 */
export function plan(given: Observed, nowMs: number, rejection?: Rejection): CounterPlan {
  const input = { ...given, dataVersions: [given.ledger?.metadata.annotations?.[DATA_VERSION_ANNOTATION]] };
  const observed = { ...input, counter: withUpgradeReplica(withChannelVersion(given.counter, input, nowMs), given) };
  const { counter, ledger, highWaterDueInMs, surplusPods } = observed;
  if (counter.metadata.deletionTimestamp !== undefined) return finalize(observed);
  const model = assess(observed, nowMs, rejection);
  const inherited = model.rejection === undefined ? predecessorChange(observed) : undefined;
  if (inherited !== undefined) return { ...nothing, before: [inherited], requeueAfterMs: NEXT_STEP_MS };
  const created = ledgerToCreate(observed, model);
  const raised = ledgerToRaise(observed, model);
  const bound = ledgerToBind(observed, model);
  const isForeign = ledger !== undefined && !isBound(counter, ledger);
  // A retained or restored ledger is left alone until this resource can use it.
  const isWaiting = isForeign && bound === undefined;
  const changes = isWaiting
    ? [raised]
    : [raised ?? bound ?? missingLabels(observed), destinationChange(observed, model)];
  const before = changes.filter((one) => one !== undefined);
  const numbers = numbersStatus(counter, { ...model, isWaiting }, highWaterDueInMs);
  const { after, waitMs } = highWaterStep(numbers.moved, highWaterDueInMs);
  // Pods are not watched, so requeue while surplus pods are terminating.
  const podsMs = surplusPods.length > 0 ? WAIT_FOR_PODS_MS : undefined;
  const idle = idleStateOf(observed, model, nowMs);
  const delays = [
    waitMs,
    podsMs,
    idle.recheckMs,
    exposureRequeueMs(model.exposure),
    channelRequeueMs(model.channelState, nowMs),
  ].filter((ms) => ms !== undefined);
  // The other children are created together with the ledger or after it, never before.
  const hasLedger = (ledger ?? created) !== undefined && !isWaiting && model.regression?.stopsPods !== true;
  const trusted = ledger !== undefined && model.regression === undefined && !isWaiting;
  const origin = trusted ? { lease: ledger, storeKey: model.storeKey, store: model.placement.now } : undefined;
  // The replicas change the key when they find an earlier ledger in the external store.
  const isKeyChanged = (originOf(counter).storeKey ?? model.storeKey) !== model.storeKey;
  const isAdopted = trusted && isKeyChanged && model.ledger?.advanced === undefined;
  const status = statusOf(counter, model, numbers.status, idle, nowMs);
  return {
    before,
    apply: [
      ...(created === undefined ? [] : [createOnly(created)]),
      ...(hasLedger ? wanted(observed, model) : stopped(observed, model)),
    ],
    delete: hasLedger ? unwanted(observed, model) : [],
    status,
    finalizer: true,
    ...(!isDenied(rejection) && { annotations: originAnnotations(counter, origin) }),
    events: eventsOf(counter, model, status, {
      isWritten: (created ?? raised) !== undefined,
      isReused: (isForeign && !isWaiting) || isAdopted,
    }),
    after,
    ...(delays.length > 0 && { requeueAfterMs: Math.min(...delays) }),
  };
}

/** The garbage collector deletes the children. The ledger follows deletionPolicy. */
function finalize(observed: Observed): CounterPlan {
  const before = disposeLedger(observed);
  if (before === 'wait') return { ...nothing, before: [], requeueAfterMs: WAIT_FOR_COLLECTOR_MS };
  return { ...nothing, before, finalizer: false };
}

function wanted(observed: Observed, model: Model): PlannedApply[] {
  const { rejection, image, exposure } = model;
  if (rejection !== undefined || image === undefined) return [];
  const { counter } = observed;
  const children = childrenOf(counter, childrenInput(observed, model, image));
  return [...children, ...routesOf(counter, exposure.expose, observed)];
}

function childrenInput({ statefulSet, platform }: Observed, model: Model, image: string): ChildrenInput {
  const { members, placement, storeKey, defaultCounter } = model;
  return {
    image,
    platform,
    live: statefulSet,
    members,
    externalStore: placement.externalStore,
    storeKey,
    defaultCounter,
  };
}

/**
 * Plans scaling a restored counter's StatefulSet to zero if its ledger has regressed. No child is created, so that a
 * cluster restore that is still running does not find the children's names taken.
 */
function stopped(observed: Observed, model: Model): PlannedApply[] {
  const { counter, statefulSet } = observed;
  const { regression, rejection, image } = model;
  const isRunning = statefulSet !== undefined && isOwn(counter, statefulSet);
  if (regression?.stopsPods !== true || !isRunning || rejection !== undefined || image === undefined) return [];
  return [stoppedStatefulSet(counter, childrenInput(observed, model, image))];
}

function unwanted(
  observed: Observed,
  { rejection, image, members: used, isolation, exposure }: Model,
): PlannedDelete[] {
  if (rejection !== undefined || image === undefined) return [];
  const { counter, members, networkPolicy } = observed;
  const idle = members.filter(({ metadata }) => (replicaOrdinalOf(counter.metadata.name, metadata.name) ?? 0) >= used);
  return [
    ...idle.map((object) => ({ resource: Lease, object })),
    ...obsoletePolicy(isolation, counter, networkPolicy),
    ...obsoleteRoutes(exposure.expose, observed),
  ];
}

/**
 * Returns the ledger to create: the first one of a new counter, or a replacement for a lost one that a user has
 * advanced.
 */
function ledgerToCreate({ counter, ledger }: Observed, { rejection, regression, advance }: Model): Lease | undefined {
  if (rejection !== undefined || ledger !== undefined) return undefined;
  if (regression === undefined) return firstLedger(counter);
  return advance.kind === 'granted' ? raisedLedger(counter, undefined, advance) : undefined;
}

function ledgerToRaise({ counter, ledger }: Observed, { rejection, advance }: Model): LedgerChange | undefined {
  if (rejection !== undefined || ledger === undefined || advance.kind !== 'granted') return undefined;
  // Apply each advance request only once, although the replicas take a while to raise the ledger in an external store
  // to the new high-water marks.
  if (readLedger(ledger)?.advanced === advance.request) return undefined;
  return { kind: 'ReplaceLedger', lease: raisedLedger(counter, ledger, advance) };
}

/**
 * Returns the change that binds the ledger Lease to this SequenceCounter, if one is needed. The counter's own ledger
 * follows deletionPolicy even while the spec is rejected. A ledger retained from an earlier counter is bound only after
 * it has passed every check.
 */
function ledgerToBind({ counter, ledger }: Observed, { rejection, regression }: Model): LedgerChange | undefined {
  if (ledger === undefined || !needsBinding(counter, ledger) || isUnverified(counter, ledger)) return undefined;
  if (isDenied(rejection) || regression?.reason === 'LedgerUnreadable') return undefined;
  const isUsable = isBound(counter, ledger) || (rejection === undefined && regression === undefined);
  return isUsable ? { kind: 'BindLedger', lease: referenceTo(ledger) } : undefined;
}

/**
 * Whether the API server denied a write of this reconcile. Repeating the write would fail again and keep the status
 * from reporting the denial.
 */
function isDenied(rejection: Rejection | undefined): boolean {
  return rejection?.reason === 'Rejected' || rejection?.reason === 'Forbidden';
}

/**
 * Plans the ledger as the first child. It is create-only, because the replicas write it from then on. The
 * SequenceCounter gets its finalizer first, because nothing else would release the ledger.
 */
function createOnly(lease: Lease): PlannedApply {
  return { resource: Lease, object: lease, once: true };
}

/** Returns the change that sets the ledger's destination, if it differs. The replicas perform the migration. */
function destinationChange({ ledger }: Observed, { rejection, placement, rollout }: Model): LedgerChange | undefined {
  if (rejection !== undefined || ledger === undefined) return undefined;
  const destination = destinationOf(placement, rollout.complete);
  if (destination === currentDestination(ledger)) return undefined;
  return { kind: 'SendLedger', lease: patchOf(ledger, { annotations: { [DESTINATION_KEY]: destination } }) };
}

function missingLabels({ counter, ledger }: Observed): LedgerChange | undefined {
  if (ledger === undefined) return undefined;
  const labels = ledgerLabels(counter.metadata.name);
  if (selectsLabels(labels, ledger.metadata.labels)) return undefined;
  return { kind: 'LabelLedger', lease: patchOf(ledger, { labels }) };
}

function patchOf(
  { apiVersion, kind, metadata }: Lease,
  change: Pick<Lease['metadata'], 'labels' | 'annotations'>,
): Lease {
  const { name, namespace = '', uid = '' } = metadata;
  return { apiVersion, kind, metadata: { name, namespace, uid, ...change } };
}
