import type { Marks } from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import { isBound } from '../ledger/binding.ts';
import type { GrantedAdvance } from '../ledger/create-and-raise.ts';
import { type LedgerContent, nextNumbers } from '../ledger/marks.ts';
import { readAdvance } from './advance.ts';
import { incidentOf, inheritedLedger } from './deleted-namespace.ts';
import type { Evidence } from './evidence.ts';
import { findRegression, type Regression } from './regression.ts';

/** The state of a SequenceCounter's ledger. The transitions are drawn in docs/development/architecture.md. */
export type LedgerState =
  /** There is no ledger yet. `inherited` is that of a predecessor which was deleted with its namespace. */
  | { readonly kind: 'Missing'; readonly inherited: Lease | undefined }
  /** An earlier SequenceCounter has left the ledger, which this one binds once its spec is accepted. */
  | ({ readonly kind: 'Retained' } & SoundLedger)
  | ({ readonly kind: 'Bound' } & SoundLedger)
  /** `advanceError` says why the user's request to advance the ledger is rejected. */
  | ({ readonly kind: 'Regressed'; readonly advanceError: string | undefined } & Stop)
  /** An advance is granted. Once it is applied to the Lease, the replicas still have to apply it to an external store. */
  | ({ readonly kind: 'Advancing'; readonly advance: GrantedAdvance; readonly isApplied: boolean } & Stop);

/** A ledger that has passed every check. */
export interface SoundLedger {
  readonly lease: Lease;
  readonly content: LedgerContent;
}

/** The data of the states in which no numbers are issued. */
interface Stop {
  readonly lease: Lease | undefined;
  readonly regression: Regression;
  /** Per counter, the first number that no record shows as used. */
  readonly knownMarks: Marks;
  /** Set if the regression is inherited from an earlier SequenceCounter, so that a user may start over instead. */
  readonly incident: string | undefined;
}

export type StoppedState = Extract<LedgerState, Stop>;

/** Determines the state, without side effects. */
export function step(evidence: Evidence): LedgerState {
  const { counter, ledger: lease, content } = evidence;
  const regression = findRegression(evidence);
  if (regression !== undefined) {
    const stop = { lease, regression, knownMarks: nextNumbers(evidence), incident: incidentOf(evidence) };
    const { granted, error } = readAdvance(evidence, regression);
    if (granted === undefined) return { kind: 'Regressed', ...stop, advanceError: error };
    return { kind: 'Advancing', ...stop, advance: granted, isApplied: content?.advanced === granted.request };
  }
  if (lease === undefined || content === undefined) return { kind: 'Missing', inherited: inheritedLedger(evidence) };
  return { kind: isBound(counter, lease) ? 'Bound' : 'Retained', lease, content };
}
