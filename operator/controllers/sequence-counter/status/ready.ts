import { hasHolder } from '@sluice/contract';
import type { ConditionInput } from '@sluice/runtime';
import { blocksReady } from '../../children/exposure.ts';
import { explainPause } from '../../children/stateful-set-update.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Model } from '../assess.ts';

type Obstacle = Pick<ConditionInput, 'reason' | 'message'> | undefined;

/** The checks of a counter that has a sound ledger and wants replicas. The first obstacle is reported. */
const checks = [storeUnavailable, awaitingLedger, rollingOut, migrating, notIssuing, noHolder, notExposed];

/** Returns the `Ready` condition, which summarizes whether all replicas issue numbers according to the spec. */
export function ready(model: Model): ConditionInput {
  const type = 'Ready';
  const { replicas } = model;
  const obstacle = model.rejection ?? obstacleOfState(model);
  if (obstacle !== undefined) return { type, status: 'False', reason: obstacle.reason, message: obstacle.message };
  if (replicas === 0) {
    const message = 'Scaled to zero replicas. The ledger (the record of reserved numbers) is kept.';
    return { type, status: 'True', reason: 'ScaledToZero', message };
  }
  const message = `${replicas} of ${replicas} replicas are ready to issue numbers.`;
  return { type, status: 'True', reason: 'AllReplicasReady', message };
}

function obstacleOfState(model: Model): Obstacle {
  const { state, replicas } = model;
  switch (state.kind) {
    case 'Missing':
      return { reason: 'LedgerPending', message: 'Waiting for the ledger Lease to be created.' };
    case 'Regressed':
    case 'Advancing':
      return state.regression;
    case 'Retained':
    case 'Bound':
      return replicas === 0 ? undefined : checks.map((check) => check(model)).find(Boolean);
  }
}

function storeUnavailable(model: Model): Obstacle {
  const outage = storeOutage(model);
  return outage === undefined ? undefined : { reason: 'StoreUnavailable', message: truncateMessage(outage) };
}

/** Returns the message for an external store that the counter needs and cannot use, or undefined if there is none. */
export function storeOutage({ counter, placement: { current, wanted }, content, reports }: Model): string | undefined {
  const [error] = reports.store;
  if (error === undefined || reports.notReady[0] === 'LedgerInUse') return error;
  const isGapless = counter.spec.ordering === 'Gapless';
  if (current.type !== 'Lease') {
    const replace = isGapless ? 'point its Secret to a new database' : 'set spec.store to another store';
    return `Cannot use ${current.name}, which holds the ledger. Restore it, or if it is lost for good, ${replace} and then advance the ledger. A replica reports: ${error}`;
  }
  // A new counter first searches its store for earlier numbers, and a Gapless counter cannot work without it.
  const isNeeded = wanted.type !== 'Lease' && (content?.epoch === 0n || isGapless);
  if (!isNeeded) return undefined;
  return `Cannot use ${wanted.name}. Correct the store, its Secret or spec.store. A replica reports: ${error}`;
}

function awaitingLedger({ reports }: Model): Obstacle {
  if (reports.notReady[0] !== 'AwaitingLedger') return undefined;
  const message =
    'The store has a ledger with this name. Waiting about ten seconds to verify that no other SequenceCounter is using it.';
  return { reason: 'LedgerPending', message };
}

function rollingOut({ counter: { metadata, spec }, rollout, replicas }: Model): Obstacle {
  if (spec.paused && rollout.isRollingOut && rollout.readyReplicas === replicas)
    return explainPause(`seqc/${metadata.name}`, metadata.namespace);
  const message = `${rollout.readyReplicas} of ${replicas} replicas are ready. Waiting for all replicas to run the current spec.`;
  return rollout.complete ? undefined : { reason: 'Progressing', message };
}

function migrating({ counter, placement }: Model): Obstacle {
  if (counter.spec.ordering !== 'Gapless' || placement.isPlaced) return undefined;
  return { reason: 'LedgerPending', message: `Waiting for the ledger to be migrated to ${placement.wanted.name}.` };
}

function notIssuing({ counter: { spec }, reports }: Model): Obstacle {
  if (reports.notReady[0] === 'ChangingOrdering')
    return { reason: 'Progressing', message: `Waiting for all replicas to switch to ordering ${spec.ordering}.` };
  const message = 'Every counter has reached its max. Raise spec.counters[].max, or add a counter.';
  return reports.notReady[0] === 'Exhausted' ? { reason: 'Exhausted', message } : undefined;
}

function noHolder({ counter, content }: Model): Obstacle {
  if (!hasHolder(counter.spec.ordering) || content?.holder !== '') return undefined;
  return {
    reason: 'NoHolder',
    message: 'Waiting for a replica to acquire the ledger Lease and start issuing numbers.',
  };
}

function notExposed({ counter, exposure: { condition } }: Model): Obstacle {
  if (condition === undefined || !blocksReady(condition, counter.spec.expose)) return undefined;
  return { reason: 'NotExposed', message: condition.message };
}
