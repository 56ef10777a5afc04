import { AppDeployment, FleetUpgrade } from '@sluice/api';
import { isQuarantined, type ReconcileContext, type ReplicaSet } from '@sluice/runtime';
import { findPermit, fleetWatch } from '../../framework/fleet-permit.ts';
import { readConfigMaps } from '../config/pin-config.ts';
import { MAX_COMPLETED } from '../revisions/history.ts';
import { type EffectiveSpec, readHeldSpec } from './held-spec.ts';
import { type AppFleetView, type Release, selectRelease } from './select-release.ts';

/** Connects the AppDeployment controller to the FleetUpgrades. */
export function createAppFleet() {
  const { watch, managedIn } = fleetWatch(AppDeployment);
  async function observe(ctx: ReconcileContext, app: AppDeployment): Promise<AppFleetView | undefined> {
    if (app.spec.upgrade !== 'Fleet') return undefined;
    managedIn(ctx);
    const upgrades = ctx.cache.list(FleetUpgrade, '').filter((one) => !isQuarantined(one));
    const isAdmitted = app.status?.selectedVersion === app.spec.version;
    return {
      upgrades,
      permit: isAdmitted ? undefined : await findPermit(ctx, app, upgrades),
      neighbors: ctx.cache.list(AppDeployment, app.metadata.namespace ?? '').filter((one) => !isQuarantined(one)),
    };
  }
  return { watch, observe };
}

/** Selects the release of an application, and reads the spec that is in effect with it. */
export async function observeRelease(
  ctx: ReconcileContext,
  app: AppDeployment,
  replicaSets: readonly ReplicaSet[],
  fleet: AppFleetView | undefined,
): Promise<EffectiveSpec & { readonly release: Release }> {
  const release = selectRelease(app, replicaSets, fleet, ctx.nowMs);
  const { spec, configMaps } =
    release.heldOn === undefined
      ? { spec: app.spec, configMaps: await readConfigMaps(ctx, app) }
      : await readHeldSpec(ctx, app, release.heldOn);
  if (release.admission?.undone !== true) return { release, spec, configMaps };
  // The return from a halted release skips the canary and blue-green steps.
  return { release, spec: { ...spec, rollbackWindow: { revisions: MAX_COMPLETED } }, configMaps };
}
