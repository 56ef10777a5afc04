import { ACCEPT_DATA_LOSS_KEY, ADVANCE_KEY, ADVANCE_REASON_KEY, REVISION_MARK, revisionPair } from '@sluice/contract';
import type { ConditionInput } from '@sluice/runtime';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Model } from '../assess.ts';
import { originOf } from '../ledger/cluster-restore.ts';
import type { StoppedState } from '../state/step.ts';
import { explainRehearsal } from './migration-rehearsal.ts';
import { storeOutage } from './ready.ts';

export function ledgerRegressed(model: Model): ConditionInput {
  const type = 'LedgerRegressed';
  const { state } = model;
  if (!('regression' in state)) {
    const message = 'The ledger (the record of reserved numbers) is not behind status.highWater.';
    return { type, status: 'False', reason: 'LedgerConsistent', message };
  }
  const message = truncateMessage(`${state.regression.message} No numbers are issued. ${nextStep(model, state)}`);
  return { type, status: 'True', reason: state.regression.reason, message };
}

/** Returns the message that tells the user how to resume a stopped counter. */
export function nextStep(model: Model, state: StoppedState): string {
  const { counter } = model;
  const { spec } = counter;
  const { regression, knownMarks, incident } = state;
  // The replicas apply an advance in the store, so it has no effect while they cannot use that.
  const outage = regression.lostIn && storeOutage(model);
  if (outage !== undefined) return outage;
  const numbers =
    spec.ordering === 'Gapless'
      ? 'exactly the last number in use, and the revision below'
      : 'above every number in use';
  const annotate = `run "kubectl sluice counter advance", or annotate the resource with ${ADVANCE_KEY} (counter=number, …, ${numbers}) and ${ADVANCE_REASON_KEY}`;
  const hasFamily = spec.counters.some(({ series }) => series !== undefined);
  const raiseSeries =
    hasFamily && !regression.stopsPods
      ? 'set the next number of each series that lost numbers with PUT /v1/series, and then '
      : '';
  let remedy = `To resume, ${raiseSeries}${annotate}.`;
  const error = state.kind === 'Regressed' ? state.advanceError : undefined;
  if (error !== undefined) remedy = raiseSeries ? `To resume, ${raiseSeries}correct the annotation. ${error}` : error;
  if (hasFamily) remedy += ' After the advance, each series waits until it is set or confirmed.';
  if (incident !== undefined) {
    const { name, namespace } = counter.metadata;
    remedy += ` To start over and issue the numbers of the earlier SequenceCounter again, run "kubectl -n ${namespace} annotate seqc ${name} ${ACCEPT_DATA_LOSS_KEY}=${incident} --overwrite".`;
  }
  const reserved = spec.counters.flatMap(({ name, start, step }) => {
    const last = (knownMarks.get(name) ?? 0n) - BigInt(step);
    return last < BigInt(start) ? [] : [`${name}=${last}`];
  });
  const revision = knownMarks.get(REVISION_MARK);
  const earlierRequests = [originOf(counter).spentAdvance, model.content?.advanced];
  if (revision !== undefined) reserved.push(revisionPair(revision, earlierRequests));
  return reserved.length === 0 ? remedy : `${remedy} Last known high-water marks: ${reserved.join(', ')}.`;
}

/** Reports whether the ledger is in the specified store, unless the counter has never specified an external one. */
export function ledgerPlaced(model: Model): ConditionInput | undefined {
  const type = 'LedgerPlaced';
  const { current, wanted, externalStore, isPlaced, isRehearsal } = model.placement;
  const isKnown = model.counter.status?.conditions?.some((condition) => condition.type === type);
  if (externalStore === undefined && !isKnown) return undefined;
  const stored = `The ledger is stored in ${current.name}.`;
  const [error] = model.reports.store;
  // Replicas that no longer have an external store do not withdraw their last error about it.
  if (error !== undefined && externalStore !== undefined) {
    const message = truncateMessage(`${stored} A replica cannot use the external store: ${error}`);
    return { type, status: 'False', reason: 'StoreUnusable', message };
  }
  if (isRehearsal) return { type, status: 'False', ...explainRehearsal(model) };
  if (isPlaced) return { type, status: 'True', reason: 'InPlace', message: stored };
  const message =
    model.rollout.complete || current.type !== 'Lease'
      ? `Migrating the ledger from ${current.name} to ${wanted.name}.`
      : `The ledger will be migrated from ${current.name} to ${wanted.name} when all replicas are configured for the new store.`;
  return { type, status: 'False', reason: 'Moving', message };
}
