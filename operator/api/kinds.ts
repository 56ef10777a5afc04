import { backupKind } from './backup.ts';
import { fleetUpgradeKind } from './fleet-upgrade.ts';
import type { KindDefinition } from './kind.ts';
import { kinds } from './workload-kinds.ts';

/** The kinds that users create in their namespaces. */
export const namespacedKinds = { ...kinds, Backup: backupKind } as const satisfies Record<string, KindDefinition>;

/** Every kind that has a CRD. */
export const allKinds = { ...namespacedKinds, FleetUpgrade: fleetUpgradeKind } as const satisfies Record<
  string,
  KindDefinition
>;
