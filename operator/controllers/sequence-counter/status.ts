import type { SequenceCounter, SequenceCounterStatus } from '@sluice/api';
import { alignUp, hasHolder, MAX_VALUE } from '@sluice/contract';
import { exposedThroughPolicy, keptConditions } from '../children/exposure.ts';
import { selectorText } from '../children/labels.ts';
import type { IdleState } from '../framework/idle.ts';
import { setConditionsWithKstatus } from '../framework/kstatus.ts';
import { channelStatus, upToDate } from '../framework/release-channel.ts';
import { statefulConditions } from '../framework/stateful-kind.ts';
import type { Model } from './assess.ts';
import { ledgerRegressed, ready } from './conditions.ts';
import type { Ledger } from './ledger.ts';
import { counterLabels } from './names.ts';
import { ledgerPlaced } from './placement.ts';
import type { Rollout } from './rollout.ts';

type CounterStatus = NonNullable<SequenceCounterStatus['counters']>[number];

export function statusOf(
  counter: SequenceCounter,
  model: Model,
  numbers: NumbersStatus,
  idle: IdleState,
  nowMs: number,
): SequenceCounterStatus {
  const { metadata } = counter;
  const generation = metadata.generation ?? 1;
  const { placement, storeError, replicasWithStoreAccess: users, rollout, exposure, channelState } = model;
  const placed = ledgerPlaced(counter, placement, { storeError, users }, rollout.complete);
  const own = [
    ready(counter, model),
    placed,
    exposedThroughPolicy(exposure, model.isolation, counter.spec.networkPolicy),
    ledgerRegressed(counter, model),
    upToDate(counter, channelState),
    model.degraded,
  ];
  const conditions = statefulConditions(
    counter,
    model,
    'take numbers',
    own.filter((one) => one !== undefined),
  );
  const ordering = providedOrdering(counter, model);
  const stalled = model.regression === undefined ? [] : [model.regression.reason];
  const kept = keptConditions(counter, exposure)?.filter(
    ({ type }) => !['UpToDate', 'Degraded'].includes(type) || conditions.some((one) => one.type === type),
  );
  return {
    observedGeneration: generation,
    conditions: setConditionsWithKstatus(kept, [...conditions, idle.condition], { stalled }, { generation, nowMs }),
    ...replicasStatus(counter, rollout),
    ...(model.runningVersion !== undefined && { version: model.runningVersion }),
    ...channelStatus(channelState),
    ...(model.ledger !== undefined && { store: placement.now }),
    ...(ordering !== undefined && { ordering }),
    ...(exposure.claim !== undefined && { exposed: exposure.claim }),
    ...numbers,
    ...(idle.activity !== undefined && { activity: idle.activity }),
  };
}

/** Returns the value of `status.ordering`. `Gapless` replicas keep reserving blocks until it changes. */
function providedOrdering(
  { spec, status }: SequenceCounter,
  { rollout, placement }: Model,
): SequenceCounterStatus['ordering'] {
  const isPlaced = spec.ordering !== 'Gapless' || placement.now === placement.wanted;
  return rollout.complete && isPlaced ? spec.ordering : status?.ordering;
}

/**
 * Computes the status fields that mirror the ledger. High-water marks change with every reservation, so they are
 * updated periodically, and the other fields immediately. `isWaiting` means that the ledger was retained from an
 * earlier SequenceCounter and this one does not use it yet.
 */
export function numbersStatus(
  counter: SequenceCounter,
  {
    ledger,
    regression,
    defaultCounter,
    isWaiting,
  }: Pick<Model, 'ledger' | 'regression' | 'defaultCounter'> & { readonly isWaiting: boolean },
  highWaterDueInMs: number,
): { readonly status: NumbersStatus; readonly moved: boolean } {
  // While the ledger is not trusted, keep the previous values, because the status records what has been reserved.
  if (ledger === undefined || regression !== undefined || isWaiting)
    return { status: numbersIn(counter.status), moved: false };
  const now = numbersOf(counter, ledger, defaultCounter);
  const kept = counter.status === undefined ? now : withHighWaterOf(now, counter.status);
  return { status: highWaterDueInMs <= 0 ? now : kept, moved: JSON.stringify(now) !== JSON.stringify(kept) };
}

/** The status fields that mirror the ledger. */
type NumbersStatus = Pick<SequenceCounterStatus, 'holder' | 'epoch' | 'highWater' | 'remaining' | 'counters'>;

/** Returns the status fields for the ledger's current state. */
function numbersOf(counter: SequenceCounter, ledger: Ledger, defaultCounter: string): NumbersStatus {
  const { counters, ordering } = counter.spec;
  const held = hasHolder(ordering) && ledger.holder !== '';
  const shared = { ...(held && { holder: ledger.holder }), epoch: String(ledger.epoch) };
  const entries = counters.map(({ name, start, step, max, cycle }): CounterStatus => {
    const last = max === undefined || cycle ? MAX_VALUE : BigInt(max);
    const high = alignUp(ledger.highs.get(name) ?? 0n, BigInt(start), BigInt(step));
    const left = high > last ? 0n : (last - high) / BigInt(step) + 1n;
    // The mark passes `max` when the last numbers are returned to the ledger and reserved again.
    const reserved = high - BigInt(step) < last ? high - BigInt(step) : last;
    const highWater = high > BigInt(start) ? reserved : 0n;
    return { name, ...shared, highWater: String(highWater), remaining: String(left), ledgerUID: ledger.uid };
  });
  const first = entries.find(({ name }) => name === defaultCounter) ?? entries[0];
  return {
    ...shared,
    ...(first !== undefined && { highWater: first.highWater, remaining: first.remaining }),
    counters: entries.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
  };
}

/**
 * Returns `next` with the high-water marks of `previous`. The marks change with every reservation, which is too often
 * to update the status.
 */
function withHighWaterOf(next: NumbersStatus, previous: SequenceCounterStatus): NumbersStatus {
  const before = new Map((previous.counters ?? []).map((entry) => [entry.name, entry]));
  if (previous.highWater === undefined || previous.remaining === undefined) return next;
  return {
    ...next,
    highWater: previous.highWater,
    remaining: previous.remaining,
    counters: (next.counters ?? []).map((entry) => {
      const { highWater, remaining } = before.get(entry.name) ?? entry;
      return { ...entry, highWater, remaining };
    }),
  };
}

/** Extracts the fields that mirror the ledger from an existing status. */
function numbersIn(status: SequenceCounterStatus | undefined): NumbersStatus {
  const { holder, epoch, highWater, remaining, counters } = status ?? {};
  return {
    ...(holder !== undefined && { holder }),
    ...(epoch !== undefined && { epoch }),
    ...(highWater !== undefined && { highWater }),
    ...(remaining !== undefined && { remaining }),
    ...(counters !== undefined && { counters }),
  };
}

/** The largest replica count that the status schema allows. A user may have scaled the StatefulSet beyond it. */
const MAX_PODS = 10_000;

function replicasStatus(
  counter: SequenceCounter,
  rollout: Rollout,
): Pick<SequenceCounterStatus, 'replicas' | 'readyReplicas' | 'selector'> {
  return {
    replicas: Math.min(rollout.replicas, MAX_PODS),
    readyReplicas: Math.min(rollout.readyReplicas, MAX_PODS),
    selector: selectorText(counterLabels(counter.metadata.name)),
  };
}
