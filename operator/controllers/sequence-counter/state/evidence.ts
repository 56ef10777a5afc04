import { replicaOrdinalOf, wordKeys } from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import { type Placement, placementOf } from '../ledger/location.ts';
import { type LedgerContent, type MarkRecords, readLedger } from '../ledger/marks.ts';
import type { Observed } from '../observed.ts';

type Records = MarkRecords & Pick<Observed, 'statefulSet' | 'predecessor' | 'isLedgerNameTaken'>;

/** The observed records from which the state of the ledger follows, and their parsed content. */
export interface Evidence extends Records {
  /** Undefined if the ledger is missing or unreadable. */
  readonly content: LedgerContent | undefined;
  readonly placement: Placement;
  /** The Leases of the desired replicas. That of a former one may be kept for its marks, but its reports are stale. */
  readonly currentMembers: readonly Lease[];
  /** What the current replicas report in their Leases. See `wordKeys`. */
  readonly reports: Record<keyof typeof wordKeys, readonly string[]>;
}

export function readEvidence(records: Records, replicas: number): Evidence {
  const { counter, ledger, members } = records;
  const currentMembers = members.filter(
    ({ metadata }) => (replicaOrdinalOf(counter.metadata.name, metadata.name) ?? 0) < replicas,
  );
  const reported = (key: string): string[] =>
    currentMembers.flatMap(({ metadata }) => metadata.annotations?.[key] || []);
  const reports = {
    ledger: reported(wordKeys.ledger),
    store: reported(wordKeys.store),
    usable: reported(wordKeys.usable),
    notReady: reported(wordKeys.notReady),
  };
  return { ...records, content: readLedger(ledger), placement: placementOf(counter, ledger), currentMembers, reports };
}
