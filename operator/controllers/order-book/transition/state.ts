import type { OrderBookStatus } from '@sluice/api';

// The state of an order book with respect to a restore in place or a demotion. Only this file knows how the status stores
// it. See docs/development/decisions/0042-replace-data-in-place.md.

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
/** The order book has given up its data, and belongs to the new timeline. `hasFailed` comes from `status.recovery`. */
export type Committed =
  | (Sourced & { readonly step: 'DeletingVolumes'; readonly type: Stored['type'] })
  | (Sourced & { readonly step: 'Recovering'; readonly type: Stored['type']; readonly hasFailed?: true });

export type Transition = PreparingRestore | Closing | PreparingDemotion | Committed;
export type BookState = typeof STEADY | Transition;

export const STEADY = { step: 'Steady' } as const;

/** The schema makes the source optional in every step, although the operator writes one wherever it is needed. */
const NO_SOURCE: Source = { folder: '' };

export function decodeState(status: OrderBookStatus | undefined): BookState {
  if (status?.transition === undefined) return STEADY;
  const { type, phase, closing, id, replaces, timeline, source, warnings } = status.transition;
  const attempt = { id, replaces, timeline };
  const sourced = { ...attempt, source: source ?? NO_SOURCE, ...(warnings && { warnings }) };
  if (phase === 'DeletingVolumes') return { ...sourced, type, step: phase };
  if (phase === 'Recovering')
    return { ...sourced, type, step: phase, ...(status.recovery?.phase === 'Failed' && { hasFailed: true }) };
  if (phase === 'Demoted') return { ...attempt, type: 'Demotion', step: phase, ...(source && { source }) };
  if (type === 'Demotion') return { ...attempt, type, step: 'Pausing' };
  return closing === true ? { ...sourced, type, step: 'Closing' } : { ...sourced, type, step: phase };
}

/** Returns `status.transition`. */
export function encodeState(state: BookState): Stored | undefined {
  if (state.step === 'Steady') return undefined;
  const { type, id, replaces, timeline } = state;
  const stored: Stored = { type, id, phase: storedPhase(state), replaces, timeline };
  if (state.step === 'Closing') stored.closing = true;
  if ('source' in state && state.source !== NO_SOURCE) stored.source = state.source;
  if ('warnings' in state) stored.warnings = state.warnings;
  return stored;
}

/** Returns `status.transition.phase`, which released clients know. It counts `Closing` as the end of `Pausing`. */
export function storedPhase({ step }: Transition): Stored['phase'] {
  return step === 'Closing' ? 'Pausing' : step;
}

export function isCommitted(state: BookState): state is Committed {
  return state.step === 'DeletingVolumes' || state.step === 'Recovering';
}

/** Whether the request can no longer be withdrawn. */
export function isIrrevocable(state: BookState): state is Closing | Committed {
  return state.step === 'Closing' || isCommitted(state);
}
