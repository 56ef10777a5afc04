import {
  AppDeployment,
  type CatalogKey,
  catalogKindNames,
  type FleetUpgrade,
  type ImageCatalog,
  kinds,
} from '@sluice/api';
import { isQuarantined, type ReconcileContext } from '@sluice/runtime';
import { type FleetMember, unfinishedUpgrades } from '../framework/fleet-permit.ts';
import { releasesApps } from '../framework/fleet-selection.ts';

export type Catalog = Pick<ImageCatalog, CatalogKey>;

/** All inputs of the plan for a FleetUpgrade. */
export interface Observed {
  readonly upgrade: FleetUpgrade;
  /** The other FleetUpgrades that have not completed. */
  readonly others: readonly FleetUpgrade[];
  /** The applications of all namespaces or the resources of the catalog's kinds. */
  readonly resources: readonly FleetMember[];
  readonly catalog: Catalog;
}

export function observe(ctx: ReconcileContext, upgrade: FleetUpgrade, catalog: Catalog): Observed {
  const all: readonly FleetMember[] = releasesApps(upgrade)
    ? ctx.cache.list(AppDeployment, '')
    : catalogKindNames.flatMap((kind) => ctx.cache.list<FleetMember>(kinds[kind].resource, ''));
  return {
    upgrade,
    others: unfinishedUpgrades(ctx).filter(({ metadata }) => metadata.name !== upgrade.metadata.name),
    resources: all.filter((one) => !isQuarantined(one) && one.metadata.deletionTimestamp === undefined),
    catalog,
  };
}
