import { replicaOrdinalOf } from '@sluice/contract';
import { authRejection, type Rejection, runsOpen, saysWhoMayCall, versionRejection } from '../children/acceptance.ts';
import { type Exposure, exposureBefore, exposureOf } from '../children/exposure.ts';
import { hasPolicy, isolationOf } from '../children/network-policy.ts';
import { imageFor, type StatefulModel } from '../children/stateful.ts';
import { type Advance, findRegression, type Ledger, type Regression, readAdvance, readLedger } from './ledger.ts';
import type { Observed } from './observe.ts';
import { type Placement, placementOf, troublesIn, usersOf } from './placement.ts';
import { type Rollout, rolloutOf } from './rollout.ts';

/** What is true of a SequenceCounter, each fact worked out once. The plan reads this and decides. */
export interface Model extends StatefulModel {
  /** What the ledger says; undefined when there is none, or none that can be read. */
  readonly ledger: Ledger | undefined;
  /** Why the ledger must not be believed. */
  readonly regression: Regression | undefined;
  /** What a person asks for to go on after a regression. */
  readonly advance: Advance;
  readonly rollout: Rollout;
  readonly placement: Placement;
  readonly exposure: Exposure;
  /** What a replica says of the store outside. */
  readonly storeTrouble: string | undefined;
  /** How many replicas can use the store that spec names. */
  readonly storeUsers: number;
  /** How many replicas have a Lease. */
  readonly members: number;
}

/** Pure. `notDone`: why the plan that was made without it could not be carried out. */
export function assess(observed: Observed, nowMs: number, notDone?: Rejection): Model {
  const { counter, ledger, members, statefulSet } = observed;
  const isOpen = runsOpen(counter, statefulSet);
  const isHeld = isOpen && !saysWhoMayCall(counter.spec.auth);
  const image = imageFor(counter, statefulSet, observed.images, isHeld);
  const regression = findRegression(counter, ledger, members);
  const placement = placementOf(counter, ledger);
  const rejection = notDone ?? rejectionOf(observed, isOpen);
  return {
    rejection,
    exposure: rejection === undefined ? exposureOf({ ...observed, primary: counter, nowMs }) : exposureBefore(counter),
    isOpen,
    isolation: isolationOf(counter, statefulSet),
    hasPolicy: hasPolicy(counter, observed.networkPolicy),
    image,
    ledger: ledger === undefined ? undefined : readLedger(ledger),
    regression,
    advance: regression === undefined ? { kind: 'none' } : readAdvance(counter, members),
    rollout: rolloutOf(counter, statefulSet, image, placement.outside),
    placement,
    storeTrouble: troublesIn(members).store,
    storeUsers: usersOf(placement.wanted, members),
    members: membersInUse(observed),
  };
}

function rejectionOf({ counter: { spec }, images }: Observed, isOpen: boolean): Rejection | undefined {
  return versionRejection(spec.version, images) ?? authRejection(spec.auth, isOpen);
}

/**
 * How many replicas have a Lease: those that spec asks for, and those whose pods are on their way out, for such pods still
 * use their Leases. They end in any order, and some may be of a StatefulSet that was deleted, so numbers alone do not tell.
 */
function membersInUse({ counter, members, statefulSet, surplusPods }: Observed): number {
  const { replicas } = counter.spec;
  const { metadata, spec, status } = statefulSet ?? {};
  const told = spec?.replicas !== undefined && spec.replicas <= replicas;
  const seen = (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 1);
  const settled = told && seen && (status?.replicas ?? 0) <= replicas;
  const used = settled ? surplusPods : members.map(({ metadata: { name } }) => name);
  return Math.max(replicas, ...used.map((name) => (replicaOrdinalOf(counter.metadata.name, name) ?? 0) + 1));
}
