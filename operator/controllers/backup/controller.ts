import { Backup, type BackupStatus, OrderBook } from '@sluice/api';
import { type Controller, controller, Lease } from '@sluice/runtime';
import { ourChildren } from '../children/labels.ts';
import type { WorkloadOptions } from '../children/platform.ts';
import { type Kind, reconcileKind } from '../framework/reconcile-kind.ts';
import { type Observed, observe } from './observe.ts';
import { plan } from './plan.ts';

/** Keeps the status of every Backup in step with the report of its order book's backup pod. */
export function backupController({ excluded = new Set() }: Pick<WorkloadOptions, 'excluded'> = {}): Controller {
  const kind: Kind<Backup, Observed, BackupStatus, never> = {
    resource: Backup,
    observe,
    plan,
    perform: async () => {},
  };
  return controller(Backup)
    .watches(OrderBook, () => [])
    .watches(Lease, () => [], ourChildren)
    .reconcile(reconcileKind(kind, excluded));
}
