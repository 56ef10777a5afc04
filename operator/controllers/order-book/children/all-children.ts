import { backupName } from '@sluice/contract';
import type { PlannedApply } from '@sluice/runtime';
import { emptyLease, leaseRule, podIdentity, readLeases } from '../../children/identity.ts';
import { accountPullSecrets } from '../../children/platform.ts';
import { configMap, disruptionBudget } from '../../children/service.ts';
import type { Model } from '../assess.ts';
import { withRole } from '../backup/target.ts';
import { bookChild, bookLabels, leaseName, memberLeaseNames } from '../spec/names.ts';
import { configText } from '../spec/settings.ts';
import type { Progress } from '../states/state.ts';
import { backupPodSettings, backupStatefulSet } from './backup-pod.ts';
import { backupLease, leaderLease } from './leases.ts';
import { CONFIG_FILE } from './member-pod.ts';
import { backupPolicy, memberPolicy } from './network-policies.ts';
import { readService, services } from './services.ts';
import { memberStatefulSet } from './stateful-set.ts';
import type { Workload } from './workload.ts';

/** Returns the children of an OrderBook in dependency order. */
export function childrenOf(model: Model, progress: Progress, workload: Workload): PlannedApply[] {
  const { book, platform } = model;
  const { name } = book.metadata;
  const metadata = bookChild(book, name);
  const hasFileJournal = workload.keptTemplate !== undefined;
  const members = hasFileJournal ? [] : memberLeaseNames(name, workload.size.pods);
  const leases = [leaseName(name), ...members];
  const rules = [leaseRule(leases), ...(book.spec.backup === undefined ? [] : [readLeases([backupName(name)])])];
  const identity = podIdentity(metadata, rules, book.spec.serviceAccount, accountPullSecrets(book.spec.pod, platform));
  // Members that have stopped after a data loss form no quorum, and an eviction keeps their volumes.
  const budget = disruptionBudget(metadata, bookLabels(name), { evictsUnready: progress.data.loss !== undefined });
  return [
    leaderLease(model, progress, workload.size),
    ...members.map((member) => emptyLease(bookChild(book, member))),
    configMap(metadata, { [CONFIG_FILE]: configText(book) }),
    ...withRole(identity, workload.restorePlace),
    ...services(model),
    ...(hasFileJournal ? [] : [readService(book, workload.size), budget]),
    ...memberPolicy(model),
    ...backupSupport(model, progress, leases),
    ...backupStatefulSet(model, progress, workload),
    memberStatefulSet(model, workload),
  ];
}

/** Returns the Lease, identity and NetworkPolicy of the backup pod, which reads the members' `leases`. */
function backupSupport(model: Model, progress: Progress, leases: readonly string[]): PlannedApply[] {
  const { book, platform } = model;
  const { backup } = book.spec;
  if (backup === undefined) return [];
  const metadata = bookChild(book, backupName(book.metadata.name));
  const rules = [leaseRule([metadata.name]), readLeases(leases)];
  const pullSecrets = accountPullSecrets(backupPodSettings(book), platform);
  const identity = podIdentity(metadata, rules, backup.serviceAccount, pullSecrets);
  return [backupLease(model, progress), ...withRole(identity, backup), ...backupPolicy(model)];
}
