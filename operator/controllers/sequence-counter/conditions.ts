import type { SequenceCounter } from '@sluice/api';
import { ACCEPT_DATA_LOSS_KEY, HOME, hasHolder, REVISION_MARK, revisionPair } from '@sluice/contract';
import type { ConditionInput } from '@sluice/runtime';
import { blocksReady } from '../children/exposure.ts';
import { truncateMessage } from '../sanitize-text.ts';
import type { Model } from './assess.ts';
import { ADVANCE_KEY, ADVANCE_REASON_KEY } from './names.ts';
import { originOf } from './origin.ts';

export function ledgerRegressed(counter: SequenceCounter, model: Model): ConditionInput {
  const type = 'LedgerRegressed';
  if (model.regression === undefined) {
    return {
      type,
      status: 'False',
      reason: 'LedgerConsistent',
      message: 'The ledger (the record of reserved numbers) is not behind status.highWater.',
    };
  }
  const { reason, message } = model.regression;
  return {
    type,
    status: 'True',
    reason,
    message: truncateMessage(`${message} No numbers are issued. ${nextStep(counter, model)}`),
  };
}

/** Returns the message that tells the user how to resume a stopped counter. */
export function nextStep(counter: SequenceCounter, model: Model): string {
  const { spec } = counter;
  const { advance, knownMarks, regression } = model;
  // The replicas apply an advance in the store, so it has no effect while they cannot use that.
  const outage = regression?.reason === 'LedgerBehind' ? storeOutage(counter, model) : undefined;
  if (outage !== undefined) return outage;
  const numbers =
    spec.ordering === 'Gapless'
      ? 'exactly the last number in use, and the revision below'
      : 'above every number in use';
  const annotate = `run "kubectl sluice counter advance", or annotate the resource with ${ADVANCE_KEY} (counter=number, …, ${numbers}) and ${ADVANCE_REASON_KEY}`;
  const hasFamily = spec.counters.some(({ series }) => series !== undefined);
  const raiseSeries =
    hasFamily && regression?.stopsPods !== true
      ? 'set the next number of each series that lost numbers with PUT /v1/series, and then '
      : '';
  let remedy = `To resume, ${raiseSeries}${annotate}.`;
  if (advance.kind === 'rejected') {
    remedy =
      raiseSeries !== '' ? `To resume, ${raiseSeries}correct the annotation. ${advance.message}` : advance.message;
  }
  if (hasFamily) remedy += ' After the advance, each series waits until it is set or confirmed.';
  if (model.incident !== undefined) {
    const { name, namespace } = counter.metadata;
    const accept = `${ACCEPT_DATA_LOSS_KEY}=${model.incident}`;
    remedy += ` To start over and issue the numbers of the earlier SequenceCounter again, run "kubectl -n ${namespace} annotate seqc ${name} ${accept} --overwrite".`;
  }
  const reserved = spec.counters.flatMap(({ name, start, step }) => {
    const last = (knownMarks.get(name) ?? 0n) - BigInt(step);
    return last < BigInt(start) ? [] : [`${name}=${last}`];
  });
  const revision = knownMarks.get(REVISION_MARK);
  if (revision !== undefined) reserved.push(revisionPair(revision, originOf(counter).spentAdvance));
  return reserved.length === 0 ? remedy : `${remedy} Last known high-water marks: ${reserved.join(', ')}.`;
}

/** Returns the message for an external store that the counter needs and cannot use, or undefined if there is none. */
function storeOutage(
  { spec }: SequenceCounter,
  { placement: { now, wanted }, ledger, storeError, notReadyReason }: Model,
): string | undefined {
  if (storeError === undefined) return undefined;
  if (notReadyReason === 'LedgerInUse') return storeError;
  if (now !== HOME) {
    const replace =
      spec.ordering === 'Gapless' ? 'point its Secret to a new database' : 'set spec.store to another store';
    return `Cannot use ${now}, which holds the ledger. Restore it, or if it is lost for good, ${replace} and then advance the ledger. A replica reports: ${storeError}`;
  }
  // A new counter first searches its store for earlier numbers, and a Gapless counter cannot work without it.
  const isNeeded = wanted !== HOME && (ledger?.epoch === 0n || spec.ordering === 'Gapless');
  return isNeeded
    ? `Cannot use ${wanted}. Correct the store, its Secret or spec.store. A replica reports: ${storeError}`
    : undefined;
}

/** Returns the `Ready` condition, which summarizes whether all replicas issue numbers according to the spec. */
export function ready(counter: SequenceCounter, model: Model): ConditionInput {
  const { spec } = counter;
  const type = 'Ready';
  const no = (reason: string, message: string): ConditionInput => ({ type, status: 'False', reason, message });
  const { rejection, regression, rollout, ledger } = model;
  if (rejection !== undefined) return no(rejection.reason, rejection.message);
  if (regression !== undefined) return no(regression.reason, regression.message);
  if (ledger === undefined) return no('LedgerPending', 'Waiting for the ledger Lease to be created.');
  if (spec.replicas === 0) {
    return {
      type,
      status: 'True',
      reason: 'ScaledToZero',
      message: 'Scaled to zero replicas. The ledger (the record of reserved numbers) is kept.',
    };
  }
  const outage = storeOutage(counter, model);
  if (outage !== undefined) return no('StoreUnavailable', truncateMessage(outage));
  if (model.notReadyReason === 'AwaitingLedger') {
    const message =
      'The store has a ledger with this name. Waiting about ten seconds to verify that no other SequenceCounter is using it.';
    return no('LedgerPending', message);
  }
  if (!rollout.complete) {
    return no(
      'Progressing',
      `${rollout.readyReplicas} of ${spec.replicas} replicas are ready. Waiting for all replicas to run the current spec.`,
    );
  }
  const { now, wanted } = model.placement;
  if (spec.ordering === 'Gapless' && now !== wanted)
    return no('LedgerPending', `Waiting for the ledger to be migrated to ${wanted}.`);
  if (model.notReadyReason === 'Exhausted') {
    return no('Exhausted', 'Every counter has reached its max. Raise spec.counters[].max, or add a counter.');
  }
  if (model.notReadyReason === 'ChangingOrdering') {
    return no('Progressing', `Waiting for all replicas to switch to ordering ${spec.ordering}.`);
  }
  if (hasHolder(spec.ordering) && ledger.holder === '') {
    return no('NoHolder', 'Waiting for a replica to acquire the ledger Lease and start issuing numbers.');
  }
  const { condition } = model.exposure;
  if (condition !== undefined && blocksReady(condition)) return no('NotExposed', condition.message);
  return {
    type,
    status: 'True',
    reason: 'AllReplicasReady',
    message: `${spec.replicas} of ${spec.replicas} replicas are ready to issue numbers.`,
  };
}
