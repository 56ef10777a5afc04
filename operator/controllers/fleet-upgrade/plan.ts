import { type FleetUpgrade, type FleetUpgradeStatus, releasesApps } from '@sluice/api';
import type { EventInput } from '@sluice/runtime';
import type { Rejection } from '../framework/acceptance.ts';
import { withConditionWarnings } from '../framework/condition-warnings.ts';
import type { KindPlan } from '../framework/reconcile-kind.ts';
import { emptyPlan } from '../framework/reconcile-kind.ts';
import { assess, resumeOf } from './assess.ts';
import type { Observed } from './observe.ts';
import { progressOf } from './progress.ts';
import { expiredUpgrades } from './prune.ts';
import { completedStatus, statusOf } from './status.ts';

/**
 * Computes the plan for a FleetUpgrade, without side effects. The status is written with a compare-and-swap, so neither
 * a stale cache nor a former leader can exceed the limits or undo a halt. Its effects are the FleetUpgrades to delete.
 */
export function plan(
  observed: Observed,
  nowMs: number,
  rejection?: Rejection,
): KindPlan<FleetUpgradeStatus, FleetUpgrade> {
  const upgrade = restartedIfResumed(observed.upgrade);
  if (upgrade.status?.completionTime !== undefined) return { ...emptyPlan, status: completedStatus(upgrade) };
  const model = assess({ ...observed, upgrade }, nowMs, rejection);
  const { ready, requeueAfterMs } = progressOf(upgrade, model, nowMs);
  const status = statusOf(upgrade, model, ready, nowMs);
  const change = {
    kind: upgrade.kind,
    before: upgrade.status?.conditions,
    after: status.conditions,
    isRollingOut: true,
  };
  return {
    ...emptyPlan,
    status,
    after: status.completionTime === undefined ? [] : expiredUpgrades({ ...upgrade, status }, observed),
    events: withConditionWarnings(milestones(upgrade, status), change),
    ...(requeueAfterMs !== undefined && { requeueAfterMs }),
  };
}

/** A halt has undone the waves of applications, so a resume begins with the first wave again. */
function restartedIfResumed(upgrade: FleetUpgrade): FleetUpgrade {
  const { wave, startTime, soakStartTime, ...status } = upgrade.status ?? {};
  const isResumed = status.failure !== undefined && resumeOf(upgrade) !== status.observedResume;
  return isResumed && releasesApps(upgrade) ? { ...upgrade, status } : upgrade;
}

function milestones(
  { spec, status: before }: FleetUpgrade,
  { wave, completionTime }: FleetUpgradeStatus,
): EventInput[] {
  const action = 'Upgrade';
  if (completionTime !== undefined) {
    return [
      { type: 'Normal', reason: 'Complete', action, note: `The upgrade to version ${spec.version} is complete.` },
    ];
  }
  if (wave === undefined || wave === before?.wave) return [];
  const note = `Started wave ${wave}, which upgrades ${spec.waves[wave - 1]}% of the resources to version ${spec.version}.`;
  return [{ type: 'Normal', reason: 'WaveStarted', action, note }];
}
