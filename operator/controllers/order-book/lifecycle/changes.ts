import { backupDirectives, leaderDirectives, memberName } from '@sluice/contract';
import { controllerOf, type PlannedApply, type PlannedDelete, StatefulSet } from '@sluice/runtime';
import { obsoletePolicy } from '../../children/network-policy.ts';
import { createBackupClaim } from '../backup/backup-claim.ts';
import { stuckBackupPod } from '../backup/backup-pod.ts';
import { keptSnapshots, pendingRequests, syncBackupRecords } from '../backup/backup-records.ts';
import { recoveryTarget } from '../backup/recovery.ts';
import { formerTargetOf } from '../backup/target-change.ts';
import type { BookPlan } from '../effects.ts';
import { sizeOf } from '../members/replication.ts';
import { roleLabels } from '../members/roles.ts';
import { nextReplacement, rollingStep } from '../members/rolling-update.ts';
import { mayShareNodes, relaxInMs } from '../members/spread.ts';
import type { Model } from '../model.ts';
import { historyUid } from '../names.ts';
import { type ChildrenInput, childrenOf, matchesSpec } from '../objects.ts';
import type { Effective } from '../observed.ts';
import { obsoleteData, requestSnapshot, transitionAnnotations } from '../transition/apply.ts';
import { changedClaims } from '../volumes/claims.ts';
import { volumeRepairs } from '../volumes/repairs.ts';
import { claimTemplateChange, currentStorage, recreatedStorage } from '../volumes/replacement.ts';
import { lostLeases } from './lost-leases.ts';

/** The changes to the children that a phase calls for. */
export interface Changes extends Pick<BookPlan, 'before' | 'apply' | 'delete' | 'after'> {
  /** When the next step of a rolling update, or the relaxing of the spread, is due. */
  readonly delayMs?: number | undefined;
}

type Pods = 'running' | 'stopped';

const NO_CHANGES: Changes = { before: [], apply: [], delete: [], after: [] };

/** The member and pod counts during a restore. The other members copy the first member's data afterward. */
const singleMember = { members: 1, pods: 1 } as const;

/** The last accepted state keeps running. */
export function whileRejected(observed: Effective, model: Model): Changes {
  return { ...NO_CHANGES, apply: lostLeases(observed, model.data) };
}

/** Brings all children in line with the spec, and replaces outdated pods one at a time. */
export function converge(observed: Effective, model: Model, nowMs: number, pods: Pods): Changes {
  const { book, statefulSet, networkPolicy, backup } = observed;
  const leader = model.report?.holder ?? '';
  const controlled = withControlledPods(observed);
  const rolling = rollingStep(controlled, leader, nowMs);
  const input = {
    ...childrenInput(observed, model, pods),
    mayShareNodes: mayShareNodes(observed, matchesSpec(book, model.image, statefulSet), nowMs),
  };
  const recreation = recreateStatefulSet(observed, input);
  if (recreation !== undefined) return recreation;
  const repairs = volumeRepairs(observed, leader, nowMs);
  const unwanted = (): PlannedDelete[] => [
    ...obsoletePolicy(model.isolation, book, networkPolicy),
    ...obsoletePolicy(model.isolation, book, backup.networkPolicy),
    ...nextReplacement(controlled, leader, nowMs, rolling),
    ...stuckBackupPod(backup.statefulSet, backup.pod),
  ];
  return {
    before: createBackupClaim(observed),
    apply: [
      ...childrenOf(book, input),
      ...(statefulSet === undefined ? [] : roleLabels(statefulSet, controlled.pods, leader)),
      ...changedClaims(observed, model.claimRecords),
    ],
    delete: repairs.length > 0 ? repairs : unwanted(),
    after: [...syncBackupRecords(observed), ...requestSnapshot(observed, model.transition)],
    // A rolling update waits for all members, so at most one of the two is due.
    delayMs: rolling.delayMs ?? (relaxInMs(observed, nowMs) || undefined),
  };
}

/** Stops all pods, and then deletes their claims and Leases, which must not be applied again meanwhile. */
export function deleteVolumes(observed: Effective, model: Model): Changes {
  const input = childrenInput(observed, model, 'stopped');
  const apply = childrenOf(observed.book, input).filter(({ resource }) => resource.kind === StatefulSet.kind);
  return recreateStatefulSet(observed, input) ?? { ...NO_CHANGES, apply, delete: obsoleteData(observed) };
}

/** Replaces an outdated claim template. Nothing else changes, because the pods and claims have no owner meanwhile. */
function recreateStatefulSet(observed: Effective, input: ChildrenInput): Changes | undefined {
  const orphaning = claimTemplateChange(observed);
  if (orphaning === undefined) return undefined;
  const { book } = observed;
  const isMembers = ({ resource, object }: PlannedApply): boolean =>
    resource.kind === StatefulSet.kind && object.metadata.name === book.metadata.name;
  const apply = childrenOf(book, { ...input, templateStorage: recreatedStorage(observed) })
    .filter(isMembers)
    .map((child) => ({ ...child, observed: undefined }));
  return { ...NO_CHANGES, before: [orphaning], apply };
}

/** Keeps the pods that the StatefulSet controls. A foreign pod can have a member's name that is not in use. */
function withControlledPods(observed: Effective): Effective {
  const uid = observed.statefulSet?.metadata.uid;
  return { ...observed, pods: observed.pods.filter((pod) => uid !== undefined && controllerOf(pod)?.uid === uid) };
}

function childrenInput(observed: Effective, model: Model, pods: Pods): ChildrenInput {
  // A spec without an image is rejected, and then nothing is applied.
  const { image = '', report, keptTemplate, recovery, standby, nodes, data } = model;
  const { book, statefulSet, backup, source, claimHolder, platform } = observed;
  const annotations = transitionAnnotations(book);
  const size = recovery.isRunning ? singleMember : sizeOf(observed);
  const place = recovery.isRunning ? recoveryTarget(book, source) : undefined;
  const kept = keptSnapshots(observed, historyUid(book, data.timeline));
  const isBackupRemoved = book.spec.backup === undefined && backup.statefulSet !== undefined;
  return {
    image,
    platform,
    live: statefulSet,
    leader: report === undefined || report.holder === '' ? memberName(book.metadata.name, 0) : report.holder,
    templateStorage: currentStorage(observed),
    size: pods === 'stopped' ? { ...size, pods: 0 } : size,
    keptTemplate,
    backup: {
      live: backup.statefulSet,
      isPaused: pods === 'stopped' || recovery.isRunning,
      timeline: data.timeline,
      requests: pendingRequests(backup.resources),
      annotations: {
        ...annotations.backup,
        ...backupDirectives.write({ formerTarget: formerTargetOf(observed), keptSnapshots: kept }),
      },
    },
    recovery: place && { place, claimHolder },
    awaitedHistory: model.claimRecords.awaitedHistory,
    leaseAnnotations: {
      ...leaderDirectives.write({ isBackupRemoved: isBackupRemoved || undefined }),
      ...data.annotations,
      ...standby?.annotations,
      ...nodes.annotations,
      ...annotations.leader,
    },
  };
}
