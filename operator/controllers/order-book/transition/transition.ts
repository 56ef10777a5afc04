import type { OrderBook, OrderBookStatus } from '@sluice/api';
import { type LifecycleRecord, statefulSetRecords } from '@sluice/contract';
import type { StatefulSet } from '@sluice/runtime';

// A transition is a restore in place or a demotion. The plan acts on the stored step, so each step is recorded before
// anything depends on it. Only this file knows the stored format. See docs/development/decisions/0042-replace-data-in-place.md.

type Stored = NonNullable<OrderBookStatus['transition']>;
export type Source = NonNullable<Stored['source']>;
/** What every step of one attempt has in common. */
export type Attempt = Readonly<Pick<Stored, 'id' | 'replaces' | 'timeline'>>;

interface Sourced extends Attempt, Readonly<Pick<Stored, 'warnings'>> {
  readonly source: Source;
}

/** A restore in place that can still be withdrawn. The members serve while it is `Checking`. */
export type PreparingRestore = Sourced & { readonly step: 'Checking' | 'Pausing'; readonly type: 'Restore' };
/** A restore in place that waits for the backup pod to close the history. */
export type Closing = Sourced & { readonly step: 'Closing'; readonly type: 'Restore' };

/** A demotion that can still be withdrawn. It has a source once the standby has been promoted. */
export type PreparingDemotion =
  | (Attempt & { readonly step: 'Pausing'; readonly type: 'Demotion' })
  | (Attempt & { readonly step: 'Demoted'; readonly type: 'Demotion'; readonly source?: Source });

/** The order book has given up its data, and belongs to the new timeline. */
export type Committed = Sourced & { readonly step: 'DeletingVolumes' | 'Recovering'; readonly type: Stored['type'] };

export type Transition = PreparingRestore | Closing | PreparingDemotion | Committed;

/** The schema makes the source optional in every step, although the operator writes one wherever it is needed. */
const NO_SOURCE: Source = { folder: '' };

export function decodeTransition(status: OrderBookStatus | undefined): Transition | undefined {
  if (status?.transition === undefined) return undefined;
  const { type, phase, closing, id, replaces, timeline, source, warnings } = status.transition;
  const attempt = { id, replaces, timeline };
  const sourced = { ...attempt, source: source ?? NO_SOURCE, ...(warnings && { warnings }) };
  if (phase === 'DeletingVolumes' || phase === 'Recovering') return { ...sourced, type, step: phase };
  if (phase === 'Demoted') return { ...attempt, type: 'Demotion', step: phase, ...(source && { source }) };
  if (type === 'Demotion') return { ...attempt, type, step: 'Pausing' };
  return closing === true ? { ...sourced, type, step: 'Closing' } : { ...sourced, type, step: phase };
}

/** Returns `status.transition`. */
export function encodeTransition(transition: Transition | undefined): Stored | undefined {
  if (transition === undefined) return undefined;
  const { type, id, replaces, timeline } = transition;
  const stored: Stored = { type, id, phase: storedPhase(transition), replaces, timeline };
  if (transition.step === 'Closing') stored.closing = true;
  if ('source' in transition && transition.source !== NO_SOURCE) stored.source = transition.source;
  if ('warnings' in transition) stored.warnings = transition.warnings;
  return stored;
}

/** Returns `status.transition.phase`, which released clients know. It counts `Closing` as the end of `Pausing`. */
export function storedPhase({ step }: Transition): Stored['phase'] {
  return step === 'Closing' ? 'Pausing' : step;
}

export function isCommitted(transition: Transition | undefined): transition is Committed {
  return transition?.step === 'DeletingVolumes' || transition?.step === 'Recovering';
}

/** Whether the request can no longer be withdrawn. */
export function isIrrevocable(transition: Transition | undefined): transition is Closing | Committed {
  return transition?.step === 'Closing' || isCommitted(transition);
}

/** Returns the annotations that copy the timeline and the transition to the StatefulSet, because the status can be lost. */
export function lifecycleRecord(book: OrderBook, current: Transition | undefined): Record<string, string> {
  const timeline = book.status?.timeline;
  if (timeline === undefined && current === undefined) return {};
  const { warnings: _, ...step } = encodeTransition(current) ?? {};
  const lifecycle = { uid: book.metadata.uid ?? '', timeline, transition: current && step } as LifecycleRecord;
  return statefulSetRecords.write({ lifecycle });
}

/** Returns the recorded timeline and transition, which replace a lost status. */
export function recordedStatus(book: OrderBook, statefulSet: StatefulSet | undefined): OrderBookStatus | undefined {
  const { uid, timeline, transition } = statefulSetRecords.read(statefulSet).lifecycle ?? {};
  if (uid === undefined || uid !== book.metadata.uid) return undefined;
  return { ...(timeline !== undefined && { timeline }), ...(transition && { transition }) };
}
