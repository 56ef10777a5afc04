import type { FleetUpgradeStatus, SkipReason } from '@sluice/api';
import type { FleetMember } from '../framework/fleet-permit.ts';
import type { Period } from '../framework/maintenance-windows.ts';
import type { Health } from './health.ts';

export type ActiveEntry = NonNullable<FleetUpgradeStatus['active']>[number];

/** The selected resources, by their state. One application stands for all of its namespace. */
export interface Targets {
  readonly skipped: { readonly resource: FleetMember; readonly reason: SkipReason }[];
  /** Resources on an earlier version. One that is not `isStartable` has recently become unhealthy, is being changed, or waits for its `standby`. */
  readonly pending: {
    readonly resource: FleetMember;
    readonly period: Period;
    readonly isStartable: boolean;
    readonly standby?: FleetMember;
  }[];
  /**
   * Resources that have a permit. `health` is undefined until their controller has acted on it. `entry` is undefined if an
   * application needs no permit, because its owner or an earlier FleetUpgrade has started the rollout.
   */
  readonly upgrading: {
    readonly resource: FleetMember;
    readonly entry: ActiveEntry | undefined;
    readonly health: Health | undefined;
    /** Whether it needs a permit now, because the application before it has been upgraded. */
    readonly isNext?: boolean;
  }[];
  /** Resources on the new version. `entry` is set if they were still upgrading at the previous reconcile. */
  readonly upgraded: {
    readonly resource: FleetMember;
    readonly entry: ActiveEntry | undefined;
    readonly health: Health;
    /** Whether a customer had the version without this FleetUpgrade, as a new one does. It fills no wave. */
    readonly isAhead?: boolean;
  }[];
}
