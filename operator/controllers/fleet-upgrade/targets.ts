import {
  type FleetUpgrade,
  releaseOrder,
  releasesApps,
  type SkipReason,
  selectionOf,
  targetVersion,
} from '@sluice/api';
import { type FleetMember, isLater, PERMIT_MS } from '../framework/fleet-permit.ts';
import { nextOpenPeriod, type Period } from '../framework/maintenance-windows.ts';
import { isInChannel } from '../framework/release-channel.ts';
import { asOneCustomer } from './customers.ts';
import { memberStateOf } from './member-state.ts';
import { standbysBehind } from './standbys.ts';
import type { Targets } from './target-lists.ts';

// The progress of a FleetUpgrade is derived from the resources, so its status stays small however many there are.

export function targetsOf(upgrade: FleetUpgrade, resources: readonly FleetMember[], nowMs: number): Targets {
  const { spec, status } = upgrade;
  const selection = selectionOf(spec);
  const entries = new Map(status?.active?.map((entry) => [entry.uid, entry]));
  const isNewerThan = memoize((target: string) => memoize((version: string) => isLater(version, target)));
  const isOffered = memoize((channel: 'stable' | 'fast') => isInChannel(channel, spec.version));
  const periods = new Map<string, Period | undefined>();

  function periodOf(members: readonly FleetMember[]): Period | undefined {
    const schedules = members.map((one) => one.spec.maintenance);
    const key = JSON.stringify(schedules);
    return periods.getOrInsertComputed(key, () => nextOpenPeriod([...schedules, spec.maintenance], nowMs));
  }

  /** Adds the resource to one of the lists other than `skipped`, or returns why it is skipped. */
  function place(resource: FleetMember, targets: Targets): SkipReason | undefined {
    if (selection.excludes(resource)) return 'Excluded';
    const state = memberStateOf(resource, spec);
    const { ineligibility, selectedVersion, hasSelected, isRolledOut, isChangingVersion, channel, health } = state;
    if (ineligibility !== undefined) return ineligibility;
    const entry = entries.get(resource.metadata.uid ?? '');
    if (hasSelected) {
      const isDone = entry === undefined ? !isChangingVersion : isRolledOut && health.problem === undefined;
      if (isDone) targets.upgraded.push({ resource, entry, health });
      else targets.upgrading.push({ resource, entry, health });
      return undefined;
    }
    if (spec.allowDowngrade !== true && isNewerThan(targetVersion(spec, resource))(selectedVersion))
      return 'NewerVersion';
    if (channel !== undefined && !isOffered(channel)) return 'OtherChannel';
    if (entry !== undefined && nowMs < Date.parse(entry.startTime) + PERMIT_MS) {
      targets.upgrading.push({ resource, entry, health: undefined });
      return undefined;
    }
    const period = periodOf([resource]);
    if (period === undefined) return 'WindowNeverOpens';
    const isFit = health.problem === undefined || spec.includeUnready;
    if (!isFit && nowMs >= health.sinceMs + spec.progressDeadlineSeconds * 1_000) return 'NotReady';
    const isStartable = isFit && resource.status?.observedGeneration === resource.metadata.generation;
    targets.pending.push({ resource, period, isStartable });
    return undefined;
  }

  function placeAll(members: readonly FleetMember[]): Targets {
    const targets: Targets = { skipped: [], pending: [], upgrading: [], upgraded: [] };
    for (const resource of members) {
      const reason = place(resource, targets);
      if (reason !== undefined) targets.skipped.push({ resource, reason });
    }
    return targets;
  }

  const selected = resources.filter(selection.selects);
  if (!releasesApps(upgrade)) return withStandbysFirst(placeAll(selected), standbysBehind(resources, spec.version));
  const customers = [...Map.groupBy(selected, ({ metadata }) => metadata.namespace).values()].map((apps) =>
    asOneCustomer(upgrade, placeAll(apps.sort(releaseOrder(spec))), periodOf),
  );
  return {
    skipped: customers.flatMap(({ skipped = [] }) => skipped),
    pending: customers.flatMap(({ pending = [] }) => pending),
    upgrading: customers.flatMap(({ upgrading = [] }) => upgrading),
    upgraded: customers.flatMap(({ upgraded = [] }) => upgraded),
  };
}

/** Holds back each pending primary while its standbys are upgraded, and skips it if one of them will not be. */
function withStandbysFirst(targets: Targets, standbysOf: (primary: FleetMember) => readonly FleetMember[]): Targets {
  const included = new Set(
    [...targets.pending, ...targets.upgrading, ...targets.upgraded].map(({ resource }) => resource),
  );
  const pending: Targets['pending'] = [];
  const skipped = [...targets.skipped];
  for (const target of targets.pending) {
    const standbys = standbysOf(target.resource);
    const [standby] = standbys;
    if (standby === undefined) pending.push(target);
    else if (standbys.every((one) => included.has(one))) pending.push({ ...target, isStartable: false, standby });
    else skipped.push({ resource: target.resource, reason: 'StandbyBehind' });
  }
  return { ...targets, pending, skipped };
}

/** Parsing a version for each of 10,000 resources would dominate a reconcile. */
function memoize<K, V>(compute: (key: K) => V): (key: K) => V {
  const known = new Map<K, V>();
  return (key) => known.getOrInsertComputed(key, compute);
}
