import { Backup, type OrderBook } from '@sluice/api';
import { backupDirectives, leaderDirectives, preRestoreBackupName } from '@sluice/contract';
import { type ConditionInput, Lease, PersistentVolumeClaim, type PlannedDelete } from '@sluice/runtime';
import { truncateMessage } from '../../sanitize-text.ts';
import type { SyncBackupRecords } from '../backup/backup-records.ts';
import { bookChild, bookLabels } from '../names.ts';
import type { Observed } from '../observed.ts';
import { restoreCheckOf } from './reports.ts';
import { isCommitted } from './request.ts';
import type { Step } from './step.ts';

// What the stored `status.transition` means for the rest of the plan.

/**
 * Returns the OrderBook as the rest of the plan must see it. Once its volumes are deleted, it has no position, and starts
 * like a new OrderBook whose `spec.bootstrap` names the source of the transition.
 */
export function withTransition(book: OrderBook): OrderBook {
  const { transition, sequence: _sequence, epoch: _epoch, recovery: _recovery, ...others } = book.status ?? {};
  if (transition === undefined || !isCommitted(transition)) return book;
  const { bootstrap: _bootstrap, ...spec } = book.spec;
  if (transition.phase === 'DeletingVolumes') return { ...book, spec, status: { ...others, transition } };
  const { folder = '', ...target } = transition.source ?? {};
  const [namespace = '', orderBookName = '', uid = ''] = folder.split('/');
  const recovery = {
    ...spec.backup,
    ...target,
    namespace,
    orderBookName,
    uid,
    standby: transition.type === 'Demotion',
  };
  return { ...book, spec: { ...spec, bootstrap: { recovery } } };
}

/** The operator's annotations for the leader Lease and for the backup Lease. */
export function transitionAnnotations(book: OrderBook): Record<'leader' | 'backup', Record<string, string>> {
  const { transition } = book.status ?? {};
  if (transition === undefined || isCommitted(transition)) return { leader: {}, backup: {} };
  const { id, phase, closing, replaces } = transition;
  const directives = closing === true ? { close: replaces } : { restoreCheck: restoreCheckOf({ book }, transition) };
  return {
    leader: phase === 'Checking' ? {} : leaderDirectives.write({ pause: id }),
    backup: backupDirectives.write(directives),
  };
}

/** Requests the Backup of the state before a restore. */
export function requestSnapshot({ book, backup }: Observed, { next, needsSnapshot }: Step): SyncBackupRecords[] {
  if (next === undefined || needsSnapshot !== true) return [];
  const name = preRestoreBackupName(book.metadata.name, next.id);
  if (backup.resources.some(({ metadata }) => metadata.name === name)) return [];
  const spec = { orderBookName: book.metadata.name };
  const object: Backup = { apiVersion: book.apiVersion, kind: Backup.kind, metadata: bookChild(book, name), spec };
  return [{ kind: 'SyncBackupRecords', apply: [{ resource: Backup, object, once: true }], delete: [] }];
}

/** Returns the claims, and the Leases that describe their data, once no pod can write to either. */
export function obsoleteData({
  book,
  statefulSet,
  pods,
  claims,
  lease,
  members,
  backup,
  isClassMissing,
}: Observed): PlannedDelete[] {
  const isStopped = [statefulSet, backup.statefulSet].every((set) => !set?.spec?.replicas && !set?.status?.replicas);
  if (statefulSet === undefined || !isStopped || pods.length > 0 || isClassMissing === true) return [];
  const belongs = { through: statefulSet, labels: bookLabels(book.metadata.name) };
  return [
    ...claims.map((object) => ({ resource: PersistentVolumeClaim, object, belongs })),
    ...[lease, backup.lease, ...members].flatMap((object) => (object === undefined ? [] : { resource: Lease, object })),
  ].filter(({ object }) => object.metadata.deletionTimestamp === undefined);
}

export function transitioning({ next, state }: Step): ConditionInput | undefined {
  const status = state?.reason === next?.phase ? 'True' : 'False';
  return state && { type: 'Transitioning', status, reason: state.reason, message: truncateMessage(state.message) };
}
