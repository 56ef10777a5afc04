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

export type Catalog = Pick<ImageCatalog, CatalogKey>;

/** All inputs of the plan for a FleetUpgrade. */
export interface Observed {
  readonly upgrade: FleetUpgrade;
  /** The other FleetUpgrades that have not completed. */
  readonly others: readonly FleetUpgrade[];
  /** The applications of all namespaces if the upgrade has an image, and otherwise the resources of the catalog's kinds. */
  readonly resources: readonly FleetMember[];
  readonly catalog: Catalog;
}

export function observe(ctx: ReconcileContext, upgrade: FleetUpgrade, catalog: Catalog): Observed {
  const all: readonly FleetMember[] =
    upgrade.spec.image === undefined
      ? catalogKindNames.flatMap((kind) => ctx.cache.list<FleetMember>(kinds[kind].resource, ''))
      : ctx.cache.list(AppDeployment, '');
  return {
    upgrade,
    others: unfinishedUpgrades(ctx).filter(({ metadata }) => metadata.name !== upgrade.metadata.name),
    resources: all.filter((one) => !isQuarantined(one) && one.metadata.deletionTimestamp === undefined),
    catalog,
  };
}
