import { isPreviousRelease } from '@sluice/api';
import { HOME, omittedPartProblem, placeholderProblem, replicaOrdinalOf } from '@sluice/contract';
import type { ConditionInput, Lease } from '@sluice/runtime';
import { degraded } from '../children/degraded.ts';
import { type Exposure, exposureBefore, exposureOf } from '../children/exposure.ts';
import { hasPolicy, isolationOf } from '../children/network-policy.ts';
import type { Rejection } from '../framework/acceptance.ts';
import { type ChannelState, followChannel } from '../framework/release-channel.ts';
import { type StatefulModel, statefulRejection, unchangedVersion } from '../framework/stateful-kind.ts';
import { type Advance, readAdvance } from './advance.ts';
import { isBound, storeKeyOf } from './binding.ts';
import { defaultCounterOf, fixedSettingsRejection, isRecordedBy } from './fixed-settings.ts';
import { type Ledger, nextNumbers, readLedger, witnessedMarks } from './ledger.ts';
import type { Observed } from './observe.ts';
import { countReplicasWithAccess, currentMembers, type Placement, placementOf, reportedErrors } from './placement.ts';
import { incidentOf } from './predecessor.ts';
import { findRegression, type Regression } from './regression.ts';
import { type Rollout, rolloutOf } from './rollout.ts';

/** Facts derived from a SequenceCounter's observed state. Each is computed once, and `plan` decides based on them. */
export interface Model extends StatefulModel {
  /** The parsed ledger, or undefined if it is missing or unreadable. */
  readonly ledger: Ledger | undefined;
  /** Why the ledger cannot be trusted. */
  readonly regression: Regression | undefined;
  /** Set if the regression is inherited from an earlier SequenceCounter, so that a user may start over instead. */
  readonly incident: string | undefined;
  /** The user's request to advance the ledger and resume after a regression. */
  readonly advance: Advance;
  /**
   * Per counter, the first number that neither the ledger, the status nor a replica's Lease shows as used. Empty
   * unless the ledger has regressed.
   */
  readonly knownMarks: ReadonlyMap<string, bigint>;
  /** The key of the ledger in an external store. */
  readonly storeKey: string;
  /** The counter that serves requests without a name. */
  readonly defaultCounter: string;
  readonly rollout: Rollout;
  /** The version that all pods run, if there is one. */
  readonly runningVersion: string | undefined;
  /** The state of the release channel. Undefined if the version comes from `spec.version`. */
  readonly channelState: ChannelState | undefined;
  readonly placement: Placement;
  readonly exposure: Exposure;
  /** The error that a replica reports about the external store. */
  readonly storeError: string | undefined;
  /** Any other reason that a replica reports for not issuing numbers as specified. See `NotReadyReason`. */
  readonly notReadyReason: string | undefined;
  /** The number of replicas that can use the store specified in the spec. */
  readonly replicasWithStoreAccess: number;
  /** The number of replicas that need a Lease. */
  readonly members: number;
  readonly degraded: ConditionInput | undefined;
}

/**
 * Derives the model from the observed state, without side effects. `earlierRejection` is the reason why a previous plan,
 * computed without it, could not be applied.
 */
export function assess(observed: Observed, nowMs: number, earlierRejection?: Rejection): Model {
  const { counter, ledger, members, statefulSet } = observed;
  const image = observed.images[counter.spec.version];
  const regression = findRegression(observed);
  const placement = placementOf(counter, ledger);
  const storeKey = storeKeyOf(counter, ledger);
  const defaultCounter = defaultCounterOf(counter, ledger);
  const current = currentMembers(counter, members);
  const reported = reportedErrors(current);
  const rollout = rolloutOf(counter, statefulSet, {
    image,
    externalStore: placement.externalStore,
    storeKey,
    defaultCounter,
  });
  const isRolledOut = rollout.complete && rollout.replicas > 0;
  const rejection =
    earlierRejection ??
    statefulRejection(counter, statefulSet, observed.images) ??
    formatRejection(observed) ??
    recordedSettingsRejection(observed, placement) ??
    gaplessRejection(observed, placement);
  return {
    rejection,
    exposure: rejection === undefined ? exposureOf({ ...observed, primary: counter, nowMs }) : exposureBefore(counter),
    isolation: isolationOf(counter),
    hasPolicy: hasPolicy(counter, observed.networkPolicy),
    image,
    ledger: ledger === undefined ? undefined : readLedger(ledger),
    regression,
    incident: incidentOf(observed),
    advance: regression === undefined ? { kind: 'none' } : readAdvance(observed, regression),
    knownMarks: regression === undefined ? new Map() : nextNumbers(counter, ledger, members),
    storeKey,
    defaultCounter,
    rollout,
    runningVersion: isRolledOut ? counter.spec.version : unchangedVersion(counter, statefulSet, observed.images),
    channelState: followChannel(counter, observed, nowMs),
    placement,
    storeError: reported.store,
    notReadyReason: reported.notReady,
    replicasWithStoreAccess: countReplicasWithAccess(placement.wanted, current),
    members: membersInUse(observed),
    degraded: degraded(current.map((lease) => [lease.metadata.name, lease])),
  };
}

function formatRejection({ counter }: Observed): Rejection | undefined {
  for (const entry of counter.spec.counters) {
    const problem =
      placeholderProblem(entry) ?? (isPreviousRelease(counter.spec.version) ? undefined : omittedPartProblem(entry));
    if (problem !== undefined) return { reason: 'InvalidFormat', message: `Counter ${entry.name}: ${problem}.` };
  }
  return undefined;
}

function recordedSettingsRejection({ counter, ledger }: Observed, { now }: Placement): Rejection | undefined {
  if (ledger === undefined) return undefined;
  if (isBound(counter, ledger))
    return isRecordedBy(counter, ledger) ? fixedSettingsRejection(counter, ledger, undefined) : undefined;
  // The Lease only mirrors the marks of an external store, and may lag behind them.
  return fixedSettingsRejection(counter, ledger, now === HOME ? readLedger(ledger)?.highs : undefined);
}

/**
 * Rejects a Gapless counter whose retained ledger is in another external store than the specified one, because Gapless
 * replicas cannot migrate the records of issued numbers.
 */
function gaplessRejection({ counter, ledger }: Observed, { now, wanted }: Placement): Rejection | undefined {
  const isRetained = ledger !== undefined && !isBound(counter, ledger);
  if (!isRetained || counter.spec.ordering !== 'Gapless' || now === HOME || now === wanted) return undefined;
  const message = `The retained ledger is in ${now}, and ordering Gapless cannot migrate it to ${wanted}. Specify the previous store, or use ordering Confirmed until LedgerPlaced is True.`;
  return { reason: 'LedgerInOtherStore', message };
}

/**
 * Returns the number of replicas that need a Lease: those in the spec, and terminating pods, which still use theirs.
 * Replica counts alone are not enough, because pods terminate in any order and some may belong to a deleted
 * StatefulSet.
 */
function membersInUse({ counter, ledger, members, statefulSet, surplusPods }: Observed): number {
  const { replicas } = counter.spec;
  const { metadata, spec, status } = statefulSet ?? {};
  const isScaledIn = spec?.replicas !== undefined && spec.replicas <= replicas;
  const isObserved = (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 1);
  const settled = isScaledIn && isObserved && (status?.replicas ?? 0) <= replicas;
  const used = settled ? surplusPods : members.map(({ metadata: { name } }) => name);
  // The Lease of a former replica may be the only record of numbers that an external store has lost.
  const highs = ledger && readLedger(ledger)?.highs;
  const isAhead = (member: Lease): boolean =>
    [...witnessedMarks([member])].some(([name, high]) => high > (highs?.get(name) ?? 0n));
  const evidence = members.filter(isAhead).map(({ metadata: { name } }) => name);
  return Math.max(
    replicas,
    ...[...used, ...evidence].map((name) => (replicaOrdinalOf(counter.metadata.name, name) ?? 0) + 1),
  );
}
