import { isPreviousRelease } from '@sluice/api';
import { omittedPartProblem, placeholderProblem } from '@sluice/contract';
import type { Rejection } from '../framework/acceptance.ts';
import { isBound } from './ledger/binding.ts';
import { fixedSettingsRejection, isRecordedBy } from './ledger/fixed-settings.ts';
import type { Evidence } from './state/evidence.ts';

const checks = [invalidFormat, changedDefinition, ledgerInOtherStore];

/** Checks what the CRD cannot. `version` is the version to run. */
export function counterRejection(evidence: Evidence, version: string): Rejection | undefined {
  return checks.map((check) => check(evidence, version)).find(Boolean);
}

function invalidFormat({ counter }: Evidence, version: string): Rejection | undefined {
  for (const entry of counter.spec.counters) {
    const problem = placeholderProblem(entry) ?? (isPreviousRelease(version) ? undefined : omittedPartProblem(entry));
    if (problem !== undefined) return { reason: 'InvalidFormat', message: `Counter ${entry.name}: ${problem}.` };
  }
  return undefined;
}

function changedDefinition({ counter, ledger, content, placement }: Evidence): Rejection | undefined {
  if (ledger === undefined) return undefined;
  if (isBound(counter, ledger))
    return isRecordedBy(counter, ledger) ? fixedSettingsRejection(counter, ledger) : undefined;
  // The Lease only mirrors the marks of an external store, and may lag behind them.
  return fixedSettingsRejection(counter, ledger, placement.current.type === 'Lease' ? content?.highs : undefined);
}

/** Gapless replicas cannot migrate the records of issued numbers out of the store that has a retained ledger. */
function ledgerInOtherStore({ counter, ledger, placement }: Evidence): Rejection | undefined {
  const { current, wanted, isPlaced } = placement;
  const isRetained = ledger !== undefined && !isBound(counter, ledger);
  if (!isRetained || counter.spec.ordering !== 'Gapless' || current.type === 'Lease' || isPlaced) return undefined;
  const message = `The retained ledger is in ${current.name}, and ordering Gapless cannot migrate it to ${wanted.name}. Specify the previous store, or use ordering Confirmed until LedgerPlaced is True.`;
  return { reason: 'LedgerInOtherStore', message };
}
