import type { SequenceCounterStatus } from '@sluice/api';
import { DESTINATION_KEY, HOME, replicaOrdinalOf, SERVICE_PORT } from '@sluice/contract';
import { isOwn, Lease, selectsLabels } from '@sluice/runtime';
import { exposureRequeueMs } from '../children/exposure.ts';
import { obsoletePolicy } from '../children/network-policy.ts';
import { desiredRoutes, obsoleteRoutes } from '../children/routes.ts';
import { isDenied, type Rejection } from '../framework/acceptance.ts';
import type { KindPlan } from '../framework/reconcile-kind.ts';
import { emptyPlan } from '../framework/reconcile-kind.ts';
import { channelRequeueMs } from '../framework/release-channel.ts';
import { type HighWaterWritten, highWaterStep } from '../framework/status-throttle.ts';
import { assess, type Model } from './assess.ts';
import { childrenOf } from './children/objects.ts';
import { statefulSetOf } from './children/stateful-set.ts';
import { disposeLedger } from './deletion.ts';
import { isBound, isUnverified, needsBinding, referenceTo } from './ledger/binding.ts';
import { originAnnotations } from './ledger/cluster-restore.ts';
import { firstLedger, raisedLedger } from './ledger/create-and-raise.ts';
import { destinationOf } from './ledger/migration.ts';
import type { LedgerChange } from './ledger/writes.ts';
import type { Observed } from './observed.ts';
import { counterChild, ledgerLabels } from './spec/labels.ts';
import { startsOver } from './state/deleted-namespace.ts';
import type { StoppedState } from './state/step.ts';
import { eventsOf } from './status/events.ts';
import { numbersStatus } from './status/high-water.ts';
import { idleStateOf } from './status/idle.ts';
import { statusOf } from './status/status.ts';

export type CounterEffect = LedgerChange | HighWaterWritten;
export type CounterPlan = KindPlan<SequenceCounterStatus, CounterEffect>;

/** What the state of the ledger requires. */
interface LedgerPlan {
  readonly changes?: readonly LedgerChange[];
  /** A ledger to create before the other children. From then on, the replicas write it. */
  readonly created?: Lease;
  /** What happens to the other children. `Replan` writes nothing but `changes`, which lead to another state. */
  readonly children: 'Run' | 'Stop' | 'Leave' | 'Replan';
}

const NEXT_STEP_MS = 50;
const WAIT_FOR_PODS_MS = 2_000;
const WAIT_FOR_COLLECTOR_MS = 1_000;

/**
 * Computes the desired state from the observed state, without side effects. `rejection` is the reason why a previous
 * plan, computed without it, could not be applied.
 */
export function plan(observed: Observed, nowMs: number, rejection?: Rejection): CounterPlan {
  const model = assess(observed, nowMs, rejection);
  if (model.counter.metadata.deletionTimestamp !== undefined) {
    // The garbage collector deletes the children. The ledger follows deletionPolicy.
    const before = disposeLedger(model);
    if (before === 'wait') return { ...emptyPlan, requeueAfterMs: WAIT_FOR_COLLECTOR_MS };
    return { ...emptyPlan, before, finalizer: false };
  }
  const { changes = [], created, children } = model.rejection === undefined ? planLedger(model) : planRejected(model);
  if (children === 'Replan') return { ...emptyPlan, before: changes, requeueAfterMs: NEXT_STEP_MS };
  const { apply, delete: obsolete } = planChildren(model, children);
  const numbers = numbersStatus(model);
  const { after, waitMs } = highWaterStep(numbers.moved, model.highWaterDueInMs);
  const idle = idleStateOf(model, nowMs);
  const delays = [
    waitMs,
    // Pods are not watched, so requeue while surplus pods are terminating.
    model.surplusPods.length > 0 ? WAIT_FOR_PODS_MS : undefined,
    idle.recheckMs,
    exposureRequeueMs(model.exposure),
    channelRequeueMs(model.channelState, nowMs),
  ].filter((ms) => ms !== undefined);
  const status = statusOf(model, numbers.status, idle, nowMs);
  return {
    before: changes,
    // The SequenceCounter gets its finalizer before the ledger is created, because nothing else would release that.
    apply: created === undefined ? apply : [{ resource: Lease, object: created, once: true }, ...apply],
    delete: obsolete,
    status,
    finalizer: true,
    ...(!isDenied(rejection) && { annotations: originAnnotations(model) }),
    events: eventsOf(model, status),
    after,
    ...(delays.length > 0 && { requeueAfterMs: Math.min(...delays) }),
  };
}

function planLedger(model: Model): LedgerPlan {
  const { counter, state } = model;
  switch (state.kind) {
    case 'Missing':
      if (state.inherited === undefined) return { created: firstLedger(counter), children: 'Run' };
      return { changes: [{ kind: 'RecreateLedger', lease: state.inherited }], children: 'Replan' };
    case 'Retained':
    case 'Bound':
      return { changes: [...repairMetadata(model, state.lease), ...redirect(model, state.lease)], children: 'Run' };
    case 'Regressed':
    case 'Advancing':
      return planStopped(model, state);
  }
}

function planStopped(model: Model, state: StoppedState): LedgerPlan {
  const { counter } = model;
  const { lease, regression, incident } = state;
  const isDue = state.kind === 'Advancing' && !state.isApplied;
  const raised = isDue ? raisedLedger(counter, lease, state.advance) : undefined;
  // The other children are created together with a ledger of this counter or after it, never before.
  const withLedger = regression.stopsPods ? 'Stop' : 'Run';
  const withoutLedger = regression.stopsPods ? 'Stop' : 'Leave';
  if (lease === undefined) return raised ? { created: raised, children: withLedger } : { children: withoutLedger };
  if (startsOver(counter, incident)) return { changes: [{ kind: 'DiscardLedger', lease }], children: 'Replan' };
  const advance: LedgerChange[] | undefined = raised && [{ kind: 'ReplaceLedger', lease: raised }];
  if (!isBound(counter, lease)) return { changes: advance ?? [], children: withoutLedger };
  return { changes: [...(advance ?? repairMetadata(model, lease)), ...redirect(model, lease)], children: withLedger };
}

/** While the spec is rejected, the counter's own ledger still follows deletionPolicy. Any other is left alone. */
function planRejected(model: Model): LedgerPlan {
  const { counter, ledger } = model;
  return { changes: ledger && isBound(counter, ledger) ? repairMetadata(model, ledger) : [], children: 'Leave' };
}

/** Binds the ledger to this SequenceCounter, or restores the labels by which the operator's caches select it. */
function repairMetadata({ counter, content, rejection }: Model, lease: Lease): LedgerChange[] {
  const mayBind = content !== undefined && !isUnverified(counter, lease) && !isDenied(rejection);
  if (mayBind && needsBinding(counter, lease)) return [{ kind: 'BindLedger', lease: referenceTo(lease) }];
  const labels = ledgerLabels(counter.metadata.name);
  if (selectsLabels(labels, lease.metadata.labels)) return [];
  return [{ kind: 'LabelLedger', lease: referenceTo(lease, { labels }) }];
}

/** Sets the ledger's destination, if it differs. The replicas perform the migration. */
function redirect({ placement, rollout }: Model, lease: Lease): LedgerChange[] {
  const { name } = destinationOf(placement, rollout.complete);
  if (name === (lease.metadata.annotations?.[DESTINATION_KEY] ?? HOME)) return [];
  return [{ kind: 'SendLedger', lease: referenceTo(lease, { annotations: { [DESTINATION_KEY]: name } }) }];
}

function planChildren(model: Model, action: 'Run' | 'Stop' | 'Leave'): Pick<CounterPlan, 'apply' | 'delete'> {
  const { counter, image, statefulSet, members, memberCount } = model;
  const { name } = counter.metadata;
  const { expose } = model.exposure;
  if (image === undefined || action === 'Leave') return emptyPlan;
  if (action === 'Stop') {
    // No child is created, so that a cluster restore that is still running does not find the children's names taken.
    const isRunning = statefulSet !== undefined && isOwn(counter, statefulSet);
    return { apply: isRunning ? [statefulSetOf({ ...model, image, replicas: 0 })] : [], delete: [] };
  }
  const routes = desiredRoutes({ metadata: counterChild(counter, name), port: SERVICE_PORT }, expose, model);
  const unused = members.filter(({ metadata }) => (replicaOrdinalOf(name, metadata.name) ?? 0) >= memberCount);
  return {
    apply: [...childrenOf({ ...model, image }), ...routes],
    delete: [
      ...unused.map((object) => ({ resource: Lease, object })),
      ...obsoletePolicy(model.isolation, counter, model.networkPolicy),
      ...obsoleteRoutes(expose, model),
    ],
  };
}
