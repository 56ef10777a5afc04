/** Selects the idle resources, and relates them to what they reserve. */
import { IDLE_AFTER_DAYS, inactiveSinceMs } from '@sluice/api';
import { type PersistentVolumeClaim, type Pod, rfc3339 } from '@sluice/runtime';
import { indexByOwner } from '../inventory/pods.ts';
import type { SluiceResource } from '../inventory/resources.ts';
import { currentCondition, isCurrentlyHibernated } from '../plugin/readiness.ts';
import { claimNamesOf, type Reservation, reservationOf } from './reservations.ts';

export const IDLE_AFTER_MS = IDLE_AFTER_DAYS * 86_400_000;

interface Identity {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

interface IdleItem extends Identity, Reservation {
  readonly idleSince: string;
  /** Undefined if no activity has been observed. */
  readonly lastActivityTime: string | undefined;
  readonly hibernated: boolean;
}

interface UnknownItem extends Identity {
  readonly reason: string;
  readonly message: string;
}

export interface IdleReport {
  /** The idle resources, longest idle first. */
  readonly items: readonly IdleItem[];
  /** What the idle resources reserve together. A claim that several of them mount counts once. */
  readonly total: Reservation;
  /** The resources whose activity is unknown. */
  readonly unknown: readonly UnknownItem[];
}

/** `pods` and `claims` are undefined if they could not be read. */
export interface Inventory {
  readonly resources: readonly SluiceResource[];
  readonly pods: readonly Pod[] | undefined;
  readonly claims: readonly PersistentVolumeClaim[] | undefined;
}

/** Reports the resources that have had no activity for at least `forMs`. */
export function idleReport(inventory: Inventory, forMs: number, nowMs: number): IdleReport {
  const childrenOf = indexChildren(inventory);
  const unknown: UnknownItem[] = [];
  const idle: { readonly resource: SluiceResource; readonly sinceMs: number }[] = [];
  for (const resource of inventory.resources) {
    const activity = activityOf(resource, nowMs);
    if ('reason' in activity) unknown.push({ ...identityOf(resource), ...activity });
    else if (nowMs - activity.sinceMs >= forMs) idle.push({ resource, ...activity });
  }
  const all = childrenOf(idle.map(({ resource }) => resource));
  const items = idle
    .toSorted((a, b) => a.sinceMs - b.sinceMs)
    .map(({ resource, sinceMs }): IdleItem => {
      const { pods, claims } = childrenOf([resource]);
      return {
        ...identityOf(resource),
        idleSince: rfc3339(sinceMs),
        lastActivityTime: resource.kind === 'Backup' ? undefined : resource.status?.activity?.lastTime,
        hibernated: isCurrentlyHibernated(resource),
        ...reservationOf(pods, claims),
      };
    });
  return { items, total: reservationOf(all.pods, all.claims), unknown };
}

/** Returns since when a resource has had no activity, or why that is unknown. */
function activityOf(
  resource: SluiceResource,
  nowMs: number,
): { readonly sinceMs: number } | Pick<UnknownItem, 'reason' | 'message'> {
  const condition = currentCondition(resource, 'Idle');
  if (condition?.status === 'Unknown') return { reason: condition.reason, message: condition.message };
  const sinceMs = resource.kind === 'Backup' ? undefined : inactiveSinceMs(resource.status?.activity);
  // A running operator would have set the condition to True, so the activity in this status is outdated too.
  const isOverdue = condition?.status === 'False' && sinceMs !== undefined && nowMs - sinceMs >= IDLE_AFTER_MS;
  if (condition !== undefined && sinceMs !== undefined && !isOverdue) return { sinceMs };
  return { reason: 'StatusOutdated', message: 'The operator has not updated the Idle condition.' };
}

function identityOf({ kind, metadata: { namespace = '', name } }: SluiceResource): Identity {
  return { kind, namespace, name };
}

/** Returns a function that looks up the pods of resources, and the claims that they own or mount. */
function indexChildren({ pods, claims }: Inventory) {
  const [podsOf, claimsOf] = [pods && indexByOwner(pods), claims && indexByOwner(claims)];
  const claimsByKey = new Map(claims?.map((claim) => [`${claim.metadata.namespace}/${claim.metadata.name}`, claim]));
  const mountedBy = (pod: Pod): PersistentVolumeClaim[] =>
    claimNamesOf(pod).flatMap((name) => claimsByKey.get(`${pod.metadata.namespace}/${name}`) ?? []);
  return (resources: readonly SluiceResource[]): Omit<Inventory, 'resources'> => {
    const own = podsOf && resources.flatMap(podsOf);
    const mounted = own?.flatMap(mountedBy) ?? [];
    return { pods: own, claims: claimsOf && [...new Set([...resources.flatMap(claimsOf), ...mounted])] };
  };
}
