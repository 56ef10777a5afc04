/** A namespace is one customer, who gets all applications of a release in their order, or none. */
import type { FleetUpgrade } from '@sluice/api';
import type { FleetMember } from '../framework/fleet-permit.ts';
import type { Period } from '../framework/maintenance-windows.ts';
import { isAdmittedBy, memberStateOf } from './member-state.ts';
import type { Targets } from './target-lists.ts';

/** Reduces the applications of one namespace, in the order of the release, to the one that decides the customer's state. */
export function asOneCustomer(
  upgrade: FleetUpgrade,
  { skipped, pending, upgrading, upgraded }: Targets,
  periodOf: (members: readonly FleetMember[]) => Period | undefined,
): Partial<Targets> {
  if (upgrading.length > 0) return { upgrading: upgrading.slice(0, 1) };
  const admitted = upgraded.filter(({ resource }) => isAdmittedBy(upgrade, resource));
  const hasStarted = admitted.length > 0;
  const blocker = skipped.find((one) => blocksCustomer(upgrade, one));
  if (blocker?.reason === 'NotReady' && hasStarted) {
    // The applications before it may have broken it, so it fails the release.
    const { resource } = blocker;
    return { upgrading: [{ resource, entry: undefined, health: memberStateOf(resource, upgrade.spec).health }] };
  }
  if (blocker !== undefined) return { skipped: [blocker] };
  const watched = (hasStarted ? admitted : upgraded).toSorted((a, b) => b.health.sinceMs - a.health.sinceMs);
  const unhealthy = watched.find(({ health }) => health.problem !== undefined);
  const [next] = pending;
  if (next === undefined) {
    const weakest = unhealthy ?? watched[0];
    if (weakest === undefined) return { skipped: skipped.slice(0, 1) };
    const entry = upgraded.find((one) => one.entry !== undefined)?.entry;
    return { upgraded: [{ ...weakest, entry, isAhead: !hasStarted }] };
  }
  if (hasStarted) {
    if (unhealthy !== undefined) return { upgrading: [{ ...unhealthy, entry: undefined }] };
    return { upgrading: [{ resource: next.resource, entry: undefined, health: undefined, isNext: next.isStartable }] };
  }
  const period = periodOf(pending.map(({ resource }) => resource));
  if (period === undefined) return { skipped: [{ resource: next.resource, reason: 'WindowNeverOpens' }] };
  return { pending: [{ ...(pending.find(({ isStartable }) => !isStartable) ?? next), period }] };
}

/** An application that has not opted in follows its spec, and one that has the version needs nothing. */
function blocksCustomer({ spec }: FleetUpgrade, { resource, reason }: Targets['skipped'][number]): boolean {
  if (reason === 'Excluded') return true;
  return resource.spec.upgrade !== undefined && !memberStateOf(resource, spec).hasSelected;
}
