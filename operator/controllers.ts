import type { ImageCatalog } from '@sluice/api';
import type { Controller } from '@sluice/runtime';
import { appDeploymentController } from './controllers/app-deployment/controller.ts';
import type { Measure } from './controllers/app-deployment/rollout/prometheus.ts';
import { backupController } from './controllers/backup/controller.ts';
import type { WorkloadOptions } from './controllers/children/platform.ts';
import { fleetUpgradeController } from './controllers/fleet-upgrade/controller.ts';
import { injectedDrainController } from './controllers/injected-drain/controller.ts';
import type { DrainLog } from './controllers/injected-drain/drain-log.ts';
import { orderBookController } from './controllers/order-book/controller.ts';
import { sequenceCounterController } from './controllers/sequence-counter/controller.ts';

export interface ControllersOptions extends Omit<WorkloadOptions, 'fleetUpgrades'> {
  readonly catalog: ImageCatalog;
  /** Evaluates the analysis metrics of AppDeployments. */
  readonly measure?: Measure;
  /** Whether the operator may read Nodes and FleetUpgrades, which are cluster-scoped. Default: true. */
  readonly nodes?: boolean;
  /** Receives the drains of pods with an injected agent. */
  readonly drains?: DrainLog;
}

/** All controllers of the operator. */
export function controllers(options: ControllersOptions): Controller[] {
  const fleetUpgrades = options.nodes ?? true;
  return [
    appDeploymentController({ ...options, fleetUpgrades }),
    sequenceCounterController({ ...options, fleetUpgrades }),
    orderBookController({ ...options, fleetUpgrades }),
    backupController(options),
    injectedDrainController(options),
    ...(fleetUpgrades ? [fleetUpgradeController(options)] : []),
  ];
}
