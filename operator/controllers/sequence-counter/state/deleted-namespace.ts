import type { SequenceCounter } from '@sluice/api';
import { ACCEPT_DATA_LOSS_KEY, ledgerKeys, ledgerName, originKeys } from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import type { Issuer } from '../../framework/remember-issued.ts';
import { isBound, isUnverified, retainedLedger } from '../ledger/binding.ts';
import { statusLedgerUid } from '../ledger/cluster-restore.ts';
import { placeholderLedger } from '../ledger/create-and-raise.ts';
import { fixedSettingsAnnotation } from '../ledger/fixed-settings.ts';
import { knownMarks } from '../ledger/marks.ts';
import type { Observed } from '../observed.ts';
import { ledgerLabels } from '../spec/labels.ts';
import type { Evidence } from './evidence.ts';

// The record of a deleted SequenceCounter holds the annotations of its retained ledger. If that ledger is gone too, the
// operator creates it again for the successor, unverified. That also holds for an external store: the replicas outlive
// the record, and the Leases that could show a loss of the store's last writes are deleted with the namespace.

export const counterIssuer: Issuer<Observed> = {
  hasData: ({ counter, ledger }) =>
    statusLedgerUid(counter) !== undefined || (ledger !== undefined && isBound(counter, ledger)),
  factsOf: (observed, isFinal) => (isFinal ? finalFacts(observed) : {}),
};

function finalFacts(observed: Observed): Record<string, string> {
  const { counter, ledger } = observed;
  if (ledger === undefined) return { ...placeholderLedger(observed).metadata.annotations };
  const { name, uid: counterUid = '' } = counter.metadata;
  const { annotations = {} } = retainedLedger(ledger, {
    name,
    counterUid,
    isVerified: false,
    fixedSettings: fixedSettingsAnnotation(counter, ledger),
    marks: knownMarks(observed),
  }).metadata;
  const holderKeys: string[] = [ledgerKeys.holderAddress, ledgerKeys.holderPin, ledgerKeys.roster];
  const kept = Object.entries(annotations).filter(([key]) => key.includes('sluice.dev/') && !holderKeys.includes(key));
  return Object.fromEntries(kept);
}

/** Returns the ledger that a new counter inherits from the record of its predecessor, unless it is to start over. */
export function inheritedLedger(evidence: Evidence): Lease | undefined {
  const { counter, predecessor, isLedgerNameTaken } = evidence;
  if (predecessor === undefined || isLedgerNameTaken || startsOver(counter, shortUid(predecessor.uid)))
    return undefined;
  const { name, namespace = '' } = counter.metadata;
  const recorded = predecessor.facts;
  const unknown = placeholderLedger(evidence);
  const annotations = {
    ...(recorded[ledgerKeys.epoch] === undefined ? unknown.metadata.annotations : recorded),
    [originKeys.counterUid]: predecessor.uid,
  };
  const metadata = { namespace, name: ledgerName(name), labels: ledgerLabels(name), annotations };
  return { ...unknown, metadata };
}

/** Names the predecessor whose unverified ledger stops the counter, so that one annotation cannot accept a later loss. */
export function incidentOf({ counter, ledger, predecessor }: Evidence): string | undefined {
  if (ledger === undefined || predecessor === undefined || isBound(counter, ledger)) return undefined;
  const isLeftover = ledger.metadata.annotations?.[originKeys.counterUid] === predecessor.uid;
  return isLeftover && isUnverified(counter, ledger) ? shortUid(predecessor.uid) : undefined;
}

/** Whether a user has chosen to discard the numbers of the predecessor that `incident` names. */
export function startsOver({ metadata }: SequenceCounter, incident: string | undefined): boolean {
  return incident !== undefined && metadata.annotations?.[ACCEPT_DATA_LOSS_KEY] === incident;
}

function shortUid(uid: string): string {
  return uid.slice(-12);
}
