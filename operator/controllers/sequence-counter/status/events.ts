import type { SequenceCounterStatus } from '@sluice/api';
import { ADVANCE_KEY, ADVANCE_REASON_KEY } from '@sluice/contract';
import type { EventInput } from '@sluice/runtime';
import { withConditionWarnings } from '../../framework/condition-warnings.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Model } from '../assess.ts';
import { originOf } from '../ledger/cluster-restore.ts';
import { nextStep } from './ledger-conditions.ts';

export function eventsOf(model: Model, { conditions: after }: SequenceCounterStatus): EventInput[] {
  const { counter, state, trusted, storeKey, rejection } = model;
  const before = counter.status?.conditions;
  const reported = before?.find(({ type }) => type === 'LedgerRegressed');
  const events: EventInput[] = [];
  if ('regression' in state && reported?.reason !== state.regression.reason) {
    const note = truncateMessage(`${state.regression.message} ${nextStep(model, state)}`);
    events.push({ type: 'Warning', reason: state.regression.reason, action: 'StopNumbers', note });
  }
  if (state.kind === 'Advancing' && !state.isApplied && rejection === undefined) {
    const { [ADVANCE_KEY]: to, [ADVANCE_REASON_KEY]: why } = counter.metadata.annotations ?? {};
    const note = truncateMessage(`Advanced the ledger so that numbering resumes above ${to}. Reason: ${why}`);
    events.push({ type: 'Normal', reason: 'LedgerAdvanced', action: 'AdvanceLedger', note });
  }
  // The replicas change the key when they find an earlier ledger in the external store.
  const isAdopted = (originOf(counter).storeKey ?? storeKey) !== storeKey && trusted?.content.advanced === undefined;
  if (trusted !== undefined && (state.kind === 'Retained' || isAdopted)) {
    const note =
      'Reusing the ledger of an earlier SequenceCounter with this name. Numbering continues above its last reserved number.';
    events.push({ type: 'Normal', reason: 'LedgerReused', action: 'BindLedger', note });
  }
  const { isRollingOut } = model.rollout;
  return withConditionWarnings(events, { kind: 'SequenceCounter', before, after, isRollingOut });
}
