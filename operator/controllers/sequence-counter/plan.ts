import type { SequenceCounterStatus } from '@sluice/api';
import { DESTINATION_KEY, replicaOrdinalOf } from '@sluice/contract';
import { Lease, type PlannedApply, type PlannedDelete, selectsLabels } from '@sluice/runtime';
import type { Rejection } from '../children/acceptance.ts';
import { lookAgainMs } from '../children/exposure.ts';
import { type HighWaterWritten, highWaterStep } from '../children/high-water.ts';
import type { KindPlan } from '../children/kind.ts';
import { unwantedPolicy } from '../children/network-policy.ts';
import { unwantedWays } from '../children/ways-in.ts';
import { assess, type Model } from './assess.ts';
import { eventsOf } from './events.ts';
import { firstLedger, raisedLedger, readLedger } from './ledger.ts';
import { counterChild, LEDGER_FINALIZER } from './names.ts';
import { childrenOf, wayIn } from './objects.ts';
import type { Observed } from './observe.ts';
import { destinationOf, toldDestination } from './placement.ts';
import { numbersStatus, statusOf } from './status.ts';

/** What is done at the ledger once it is there, before all else and never by server-side apply: that would overwrite high-water marks. */
export type LedgerChange =
  /** A compare-and-swap over the Lease that was observed. */
  | { readonly kind: 'ReplaceLedger'; readonly lease: Lease }
  /** Somebody took labels away, by which the operator's caches know it. `lease` has them all, and no high-water marks. */
  | { readonly kind: 'LabelLedger'; readonly lease: Lease }
  /** The replicas are to take it elsewhere. `lease` has the annotation that says so, and no high-water marks. */
  | { readonly kind: 'SendLedger'; readonly lease: Lease }
  /** The SequenceCounter goes, and the ledger may go with it. */
  | { readonly kind: 'ReleaseLedger'; readonly lease: Lease };

export type CounterEffect = LedgerChange | HighWaterWritten;
export type CounterPlan = KindPlan<SequenceCounterStatus, CounterEffect>;

const WAIT_FOR_PODS_MS = 2_000;

/** Pure: what the world should look like for what was observed. `rejection`: why the plan made without it cannot be carried out. */
export function plan(observed: Observed, nowMs: number, rejection?: Rejection): CounterPlan {
  const { counter, highWaterDueInMs, surplusPods } = observed;
  if (counter.metadata.deletionTimestamp !== undefined) return finalize(observed);
  const model = assess(observed, nowMs, rejection);
  const made = ledgerToMake(observed, model);
  const raised = ledgerToRaise(observed, model);
  const before = [raised ?? missingLabels(observed), ledgerToSend(observed, model)].filter((one) => one !== undefined);
  const numbers = numbersStatus(counter, model, highWaterDueInMs);
  const { after, waitMs } = highWaterStep(numbers.moved, highWaterDueInMs);
  // Pods are not watched: while some are on their way out, the plan looks again by itself.
  const podsMs = surplusPods.length > 0 ? WAIT_FOR_PODS_MS : undefined;
  const moments = [waitMs, podsMs, lookAgainMs(model.exposure)].filter((ms) => ms !== undefined);
  // The children come with the ledger, or after it.
  const hasLedger = (observed.ledger ?? made) !== undefined;
  return {
    before,
    apply: [...(made === undefined ? [] : [firstOf(made)]), ...(hasLedger ? wanted(observed, model) : [])],
    delete: hasLedger ? unwanted(observed, model) : [],
    status: statusOf(counter, model, numbers.status, nowMs),
    finalizer: true,
    events: eventsOf(counter, model, made !== undefined || raised !== undefined),
    after,
    ...(moments.length > 0 && { requeueAfterMs: Math.min(...moments) }),
  };
}

/** Children go with their owner. The ledger's own finalizer goes first, or it would stay behind. */
function finalize({ ledger }: Observed): CounterPlan {
  const held = ledger?.metadata.finalizers?.includes(LEDGER_FINALIZER) === true;
  const before: CounterEffect[] = held ? [{ kind: 'ReleaseLedger', lease: ledger }] : [];
  return { before, apply: [], delete: [], status: undefined, finalizer: false, events: [], after: [] };
}

function wanted(observed: Observed, model: Model): PlannedApply[] {
  const { rejection, image, members, isolation, placement, exposure } = model;
  if (rejection !== undefined || image === undefined) return [];
  const { counter } = observed;
  const children = childrenOf(counter, { image, members, isolation, outside: placement.outside });
  return [...children, ...wayIn(counter, exposure.way, observed)];
}

function unwanted(
  observed: Observed,
  { rejection, image, members: used, isolation, exposure }: Model,
): PlannedDelete[] {
  if (rejection !== undefined || image === undefined) return [];
  const { counter, members, networkPolicy } = observed;
  const idle = members.filter(({ metadata }) => (replicaOrdinalOf(counter.metadata.name, metadata.name) ?? 0) >= used);
  return [
    ...idle.map((object) => ({ resource: Lease, object })),
    ...unwantedPolicy(isolation, counter, networkPolicy),
    ...unwantedWays(exposure.way, observed),
  ];
}

/** The ledger of a new counter, or one in the place of a lost one that a person has given up. */
function ledgerToMake({ counter, ledger }: Observed, { rejection, regression, advance }: Model): Lease | undefined {
  if (rejection !== undefined || ledger !== undefined) return undefined;
  if (regression === undefined) return firstLedger(counter);
  return advance.kind === 'granted' ? raisedLedger(counter, undefined, advance.marks, advance.request) : undefined;
}

function ledgerToRaise({ counter, ledger }: Observed, { rejection, advance }: Model): LedgerChange | undefined {
  if (rejection !== undefined || ledger === undefined || advance.kind !== 'granted') return undefined;
  // Replicas take a while to bring a store outside up to it.
  if (readLedger(ledger)?.advanced === advance.request) return undefined;
  return { kind: 'ReplaceLedger', lease: raisedLedger(counter, ledger, advance.marks, advance.request) };
}

/** The ledger is the first of the children, and from then on its replicas' own. The counter is held before: nobody else would release it. */
function firstOf(lease: Lease): PlannedApply {
  return { resource: Lease, object: lease, once: true };
}

/** Changes of where the ledger is to be; the replicas do the rest. */
function ledgerToSend({ ledger }: Observed, { rejection, placement, rollout }: Model): LedgerChange | undefined {
  if (rejection !== undefined || ledger === undefined) return undefined;
  const destination = destinationOf(placement, rollout.complete);
  if (destination === toldDestination(ledger)) return undefined;
  return { kind: 'SendLedger', lease: patchOf(ledger, { annotations: { [DESTINATION_KEY]: destination } }) };
}

function missingLabels({ counter, ledger }: Observed): LedgerChange | undefined {
  if (ledger === undefined) return undefined;
  const { labels = {} } = counterChild(counter, ledger.metadata.name);
  if (selectsLabels(labels, ledger.metadata.labels)) return undefined;
  return { kind: 'LabelLedger', lease: patchOf(ledger, { labels }) };
}

function patchOf(
  { apiVersion, kind, metadata }: Lease,
  change: Pick<Lease['metadata'], 'labels' | 'annotations'>,
): Lease {
  const { name, namespace = '', uid = '' } = metadata;
  return { apiVersion, kind, metadata: { name, namespace, uid, ...change } };
}
