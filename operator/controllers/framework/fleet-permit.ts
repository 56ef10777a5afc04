import { type AppDeployment, type CatalogKindName, FleetUpgrade, type Workload } from '@sluice/api';
import {
  type ControllerBuilder,
  isQuarantined,
  keyOf,
  type ObjectKey,
  type ReconcileContext,
  type Resource,
} from '@sluice/runtime';
import { gt, valid } from 'semver';
import { type HaltedVersions, haltedVersions } from './halted-versions.ts';
import type { Maintenance } from './maintenance-windows.ts';

// A FleetUpgrade writes only its own status. The controller of a resource finds it in `status.active`, and changes the version.

/** A permit that a resource has not used after this time is withdrawn, for example because its window has closed. */
export const PERMIT_MS = 60_000;

/** A resource that can follow a release channel. */
export type Upgradable = Workload<CatalogKindName>;

/** A resource that a FleetUpgrade can select. */
export type FleetMember = Upgradable | AppDeployment;

/** What the FleetUpgrades of the cluster mean for one resource. */
export interface FleetView {
  /** The version to which the resource may change now, and the windows of the FleetUpgrade that permits it. */
  readonly permit?: { readonly version: string; readonly maintenance: Maintenance };
  /** The versions whose FleetUpgrade has not completed. */
  readonly unproven: readonly string[];
  readonly halted?: HaltedVersions;
}

/** Connects the controller of one kind to the FleetUpgrades. */
export interface Fleet {
  /** Reconciles the resources whose permit has changed, and all managed ones when an upgrade halts or completes. */
  watch(builder: ControllerBuilder): ControllerBuilder;
  /** Resolves to undefined for a resource that FleetUpgrades do not manage. */
  observe(ctx: ReconcileContext, resource: Upgradable): Promise<FleetView | undefined>;
}

export function createFleet<T extends Upgradable>(kind: Resource<T>): Fleet {
  const { watch, managedIn } = fleetWatch(kind);
  return {
    watch,
    async observe(ctx, resource) {
      if (resource.spec.upgrade !== 'Fleet') return undefined;
      const managed = managedIn(ctx);
      const sources = resource.status?.selectedVersion === undefined ? managed() : [resource];
      const recorded = sources.flatMap(({ status }) => status?.haltedVersions ?? []);
      return observeFleet(ctx, resource, recorded);
    },
  };
}

/** Returns `Fleet.watch` for a kind. The watch has no cache of its own, so each reconcile must call `managedIn`. */
export function fleetWatch<T extends FleetMember>(kind: Resource<T>) {
  let managed = (): readonly T[] => [];
  const hasEnded = ({ status }: FleetUpgrade): boolean => (status?.failure ?? status?.completionTime) !== undefined;
  const stateOf = (upgrade: FleetUpgrade | undefined): string =>
    JSON.stringify(upgrade && [hasEnded(upgrade), isRunning(upgrade) && upgrade.status?.active]);
  const affected = (upgrade: FleetUpgrade): ObjectKey[] =>
    hasEnded(upgrade)
      ? managed().map(keyOf)
      : (upgrade.status?.active ?? [])
          .filter((one) => one.kind === kind.kind)
          .map(({ namespace, name }) => ({ namespace, name }));
  return {
    watch: (builder: ControllerBuilder): ControllerBuilder =>
      builder.watches(FleetUpgrade, affected, {
        predicate: (upgrade, previous) => stateOf(upgrade) !== stateOf(previous),
      }),
    /** Returns the function that lists the resources with `spec.upgrade: Fleet`. */
    managedIn({ cache }: ReconcileContext): () => readonly T[] {
      managed = () => cache.list(kind, '').filter((one) => !isQuarantined(one) && one.spec.upgrade === 'Fleet');
      return managed;
    },
  };
}

async function observeFleet(ctx: ReconcileContext, resource: Upgradable, recorded: HaltedVersions): Promise<FleetView> {
  const upgrades = ctx.cache
    .list(FleetUpgrade, '')
    .filter((one) => !isQuarantined(one) && one.spec.kinds.some((kind) => kind === resource.kind));
  const unfinished = upgrades.filter(({ status }) => status?.completionTime === undefined);
  const view = { unproven: unfinished.map(({ spec }) => spec.version), halted: haltedVersions(upgrades, recorded) };
  const others = unfinished.filter(({ spec }) => spec.version !== resource.status?.selectedVersion);
  const permit = await findPermit(ctx, resource, others);
  if (permit === undefined) return view;
  return { ...view, permit: { version: permit.spec.version, maintenance: permit.spec.maintenance } };
}

/** Returns the one of the cached `upgrades` that lets the resource change its version now. */
export async function findPermit(
  { client, signal }: ReconcileContext,
  { metadata }: FleetMember,
  upgrades: readonly FleetUpgrade[],
): Promise<FleetUpgrade | undefined> {
  const permits = (upgrade: FleetUpgrade): boolean =>
    isRunning(upgrade) && upgrade.status?.active?.some(({ uid }) => uid === metadata.uid) === true;
  const cached = upgrades.find(permits);
  // An upgrade cannot be undone, and the cache may not show yet that the FleetUpgrade was paused, halted or deleted.
  const live = cached && (await client.get(FleetUpgrade, keyOf(cached), { signal }));
  return live !== undefined && permits(live) ? live : undefined;
}

/** Whether both are semantic versions, with or without a leading `v`, and the first is the later one. */
export function isLater(version: string, than: string): boolean {
  return valid(version) !== null && valid(than) !== null && gt(version, than);
}

/** After an edit, permits are suspended until the FleetUpgrade controller has checked them against the new spec. */
function isRunning(upgrade: FleetUpgrade): boolean {
  if (isQuarantined(upgrade)) return false;
  const { metadata, spec, status } = upgrade;
  const isAccepted = status?.conditions?.some((one) => one.type === 'Accepted' && one.status === 'True') === true;
  const isCurrent = status?.observedGeneration === metadata.generation && metadata.deletionTimestamp === undefined;
  return isAccepted && isCurrent && !spec.paused && status?.failure === undefined;
}
