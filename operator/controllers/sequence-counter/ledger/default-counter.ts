import type { SequenceCounter } from '@sluice/api';
import { chooseDefaultCounter, HIGH_PREFIX, originKeys } from '@sluice/contract';
import type { Lease } from '@sluice/runtime';

/** Chooses the counter for requests without a name while the ledger records none. A ledger in use keeps its first one. */
export function initialDefault(counter: SequenceCounter, ledger: Lease | undefined, isBound: boolean): string {
  const names = counter.spec.counters.map(({ name }) => name);
  const hadLedger = counter.metadata.annotations?.[originKeys.ledgerUid] !== undefined;
  const running = counter.status?.counters?.map(({ name }) => name) ?? names;
  if (hadLedger || isBound) return chooseDefaultCounter(names, running);
  const marks = ledger && Object.keys(ledger.metadata.annotations ?? {}).filter((key) => key.startsWith(HIGH_PREFIX));
  return chooseDefaultCounter(
    names,
    marks?.map((key) => key.slice(HIGH_PREFIX.length)),
  );
}
