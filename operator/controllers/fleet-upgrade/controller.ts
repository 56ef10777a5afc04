import { FleetUpgrade, type FleetUpgradeStatus, workloadResources } from '@sluice/api';
import { type Controller, controller } from '@sluice/runtime';
import { type Kind, reconcileKind } from '../framework/reconcile-kind.ts';
import { type Catalog, type Observed, observe } from './observe.ts';
import { plan } from './plan.ts';

/** Returns the controller that decides which resources may upgrade next. */
export function fleetUpgradeController({ catalog }: { readonly catalog: Catalog }): Controller {
  const kind: Kind<FleetUpgrade, Observed, FleetUpgradeStatus, never> = {
    resource: FleetUpgrade,
    observe: async (ctx, upgrade) => observe(ctx, upgrade, catalog),
    plan,
    perform: async () => {},
  };
  return workloadResources
    .reduce((builder, resource) => builder.watches(resource, () => []), controller(FleetUpgrade))
    .concurrency(1)
    .reconcile(reconcileKind(kind, new Set()));
}
