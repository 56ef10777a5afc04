import { SequenceCounter } from '@sluice/api';
import { ACCEPT_DATA_LOSS_KEY, ledgerKeys, ledgerName, originKeys } from '@sluice/contract';
import { assertNewest, keyOf, Lease, type ReconcileContext } from '@sluice/runtime';
import type { Issuer } from '../framework/remember-issued.ts';
import { isBound, isUnverified, retainedLedger } from './binding.ts';
import { fixedSettingsAnnotation } from './fixed-settings.ts';
import { knownMarks, placeholderLedger } from './ledger.ts';
import { recreateLedger } from './ledger-writes.ts';
import { ledgerLabels } from './names.ts';
import type { Observed } from './observe.ts';
import { statusLedgerUid } from './origin.ts';
import { findRegression } from './regression.ts';

// The record of a deleted SequenceCounter holds the annotations of its retained ledger. If that ledger is gone too, the
// operator creates it again for the successor, unverified. That also holds for an external store: the replicas outlive
// the record, and the Leases that could show a loss of the store's last writes are deleted with the namespace.

export type PredecessorChange =
  | { readonly kind: 'RecreateLedger'; readonly lease: Lease }
  /** Deletes the unverified ledger of the predecessor, so that the counter starts over. */
  | { readonly kind: 'DiscardLedger'; readonly lease: Lease };

export const counterIssuer: Issuer<Observed> = {
  hasData: ({ counter, ledger }) =>
    statusLedgerUid(counter) !== undefined || (ledger !== undefined && isBound(counter, ledger)),
  factsOf: (observed, isFinal) => (isFinal ? finalFacts(observed) : {}),
};

function finalFacts(observed: Observed): Record<string, string> {
  const { counter, ledger, members } = observed;
  if (ledger === undefined) return { ...placeholderLedger(counter, members).metadata.annotations };
  const { name, uid: counterUid = '' } = counter.metadata;
  const { annotations = {} } = retainedLedger(ledger, {
    name,
    counterUid,
    isVerified: false,
    fixedSettings: fixedSettingsAnnotation(counter, ledger),
    marks: knownMarks(counter, ledger, members),
  }).metadata;
  const holderKeys: string[] = [ledgerKeys.holderAddress, ledgerKeys.holderPin];
  const kept = Object.entries(annotations).filter(([key]) => key.includes('sluice.dev/') && !holderKeys.includes(key));
  return Object.fromEntries(kept);
}

/** Returns the change that must precede the first start of a counter whose predecessor has left no usable ledger. */
export function predecessorChange(observed: Observed): PredecessorChange | undefined {
  const { counter, ledger, predecessor } = observed;
  const accepted = counter.metadata.annotations?.[ACCEPT_DATA_LOSS_KEY];
  if (ledger !== undefined) {
    const incident = incidentOf(observed);
    return incident !== undefined && incident === accepted ? { kind: 'DiscardLedger', lease: ledger } : undefined;
  }
  // A restored counter is already stopped, and its restore may still bring the ledger.
  const isNew = findRegression(observed) === undefined && observed.isLedgerNameTaken !== true;
  if (predecessor === undefined || !isNew || accepted === shortUid(predecessor.uid)) return undefined;
  const { name, namespace = '' } = counter.metadata;
  const recorded = predecessor.facts;
  const unknown = placeholderLedger(counter, []);
  const annotations = {
    ...(recorded[ledgerKeys.epoch] === undefined ? unknown.metadata.annotations : recorded),
    [originKeys.counterUid]: predecessor.uid,
  };
  const metadata = { namespace, name: ledgerName(name), labels: ledgerLabels(name), annotations };
  return { kind: 'RecreateLedger', lease: { ...unknown, metadata } };
}

/** Names the predecessor whose unverified ledger stops the counter, so that one annotation cannot accept a later loss. */
export function incidentOf({ counter, ledger, predecessor }: Observed): string | undefined {
  if (ledger === undefined || predecessor === undefined || isBound(counter, ledger)) return undefined;
  const isLeftover = ledger.metadata.annotations?.[originKeys.counterUid] === predecessor.uid;
  return isLeftover && isUnverified(counter, ledger) ? shortUid(predecessor.uid) : undefined;
}

function shortUid(uid: string): string {
  return uid.slice(-12);
}

export async function applyPredecessorChange(
  ctx: ReconcileContext,
  counter: SequenceCounter,
  change: PredecessorChange,
): Promise<void> {
  await assertNewest(ctx, SequenceCounter, counter);
  if (change.kind === 'RecreateLedger') return recreateLedger(ctx, keyOf(counter), change.lease);
  const { uid = '', resourceVersion = '' } = change.lease.metadata;
  await ctx.client.delete(Lease, keyOf(change.lease), { preconditions: { uid, resourceVersion }, signal: ctx.signal });
}
