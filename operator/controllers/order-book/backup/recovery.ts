import { createHash } from 'node:crypto';
import type { BackupPlace, OrderBook, OrderBookStatus } from '@sluice/api';
import { backupErrors, claimRecords, currentHistory, memberName, parseJson, recoveryResultIn } from '@sluice/contract';
import type { PersistentVolumeClaim, Pod, StatefulSet } from '@sluice/runtime';
import type { Rejection } from '../../framework/acceptance.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Report } from '../members/members.ts';
import type { Effective, EffectiveBook } from '../observed.ts';

// The progress of `spec.bootstrap.recovery`. The first member starts alone, after an init container has restored its data directory.

export const RECOVER_CONTAINER = 'recover';

type RecoveryStatus = NonNullable<OrderBookStatus['recovery']>;
export type Restored = Omit<RecoveryStatus, 'phase'>;

export interface Recovery {
  /** Whether the first member must run the init container. */
  readonly isRunning: boolean;
  readonly rejection: Rejection | undefined;
  readonly status: RecoveryStatus | undefined;
  /** The value of `claimRecords.restoredFrom`. It is set after the OrderBook has started serving. */
  readonly stamp: string | undefined;
  /**
   * Whether the restore init container has succeeded but must stay in the pod until its result is recorded in the
   * OrderBook's status.
   */
  readonly awaitsStatus: boolean;
}

const none: Recovery = {
  isRunning: false,
  rejection: undefined,
  status: undefined,
  stamp: undefined,
  awaitsStatus: false,
};

/** Determines the progress of the restore, without side effects. `report` is the leader's report, if there is one. */
export function assessRecovery(observed: Effective, report: Report | undefined): Recovery {
  const { book, statefulSet, pods, claims } = observed;
  const recorded = book.status?.recovery?.phase === 'Completed' ? book.status.recovery : undefined;
  if (book.spec.bootstrap === undefined) return { ...none, status: recorded };
  const container = recoverContainerOf(book, pods);
  const ended = container?.state?.terminated;
  const result = ended?.exitCode === 0 ? restoredIn(parseJson(ended.message)) : undefined;
  // A restore in place keeps the first claim, with the stamp of an earlier restore.
  const stamped = (book.state.step === 'Recovering' ? [] : claims)
    .map((claim) => stampOf(book, claim))
    .find((stamp) => stamp !== undefined);
  const restored = recorded ?? result ?? stamped;
  const completed: RecoveryStatus = { ...restored, phase: 'Completed' };
  const hasServed = report !== undefined || book.status?.sequence !== undefined;
  const hasContainer = hasRecoverContainer(statefulSet);
  const awaitsStatus = hasContainer && recorded === undefined && result !== undefined;
  // The StatefulSet of an order book that is restored in place exists before it gets the init container.
  const hasLeftRestore = !hasContainer && book.state.step !== 'Recovering';
  const isDone = hasServed || (statefulSet === undefined ? stamped !== undefined : hasLeftRestore);
  if (isDone && !awaitsStatus) {
    const { phase: _, ...facts } = completed;
    const stamp = JSON.stringify({ request: requestDigest(book), ...facts });
    return { ...none, status: completed, stamp: hasServed ? stamp : undefined };
  }
  const rejection = (statefulSet === undefined ? volumeInUse(book, claims) : undefined) ?? noTarget(observed);
  const hasFailed = rejection !== undefined || ((ended ?? container?.lastState?.terminated)?.exitCode ?? 0) !== 0;
  const status =
    restored === undefined ? { phase: hasFailed ? ('Failed' as const) : ('Restoring' as const) } : completed;
  return { isRunning: true, rejection, status, stamp: undefined, awaitsStatus };
}

/** Reports whether the pod template still has the init container, whose removal will replace the first member's pod. */
export function hasRecoverContainer(statefulSet: StatefulSet | undefined): boolean {
  return statefulSet?.spec?.template.spec?.initContainers?.some(({ name }) => name === RECOVER_CONTAINER) === true;
}

/** Reports whether the pod's init container is running. */
export function isRecovering({ status }: Pod): boolean {
  return (
    status?.initContainerStatuses?.some(({ name, state }) => name === RECOVER_CONTAINER && state?.running) === true
  );
}

/** The backup target and keys to restore from: those in the spec, or else those of the source OrderBook. */
export function recoveryTarget({ spec }: OrderBook, source: OrderBook | undefined): BackupPlace | undefined {
  const { target, encryption, previousKeys = [] } = spec.bootstrap?.recovery ?? {};
  if (target !== undefined) return { target, ...(encryption !== undefined && { encryption }), previousKeys };
  const place = source?.spec.backup;
  return place && { ...place, previousKeys: [...(place.previousKeys ?? []), ...previousKeys] };
}

/**
 * Returns a digest of the restore request in `spec.bootstrap.recovery`. The backup target and encryption keys are left
 * out, because they do not change what is restored.
 */
function requestDigest({ metadata, spec }: OrderBook): string {
  const { orderBookName, namespace = metadata.namespace, uid, toSequence, toTime } = spec.bootstrap?.recovery ?? {};
  const request = JSON.stringify([orderBookName, namespace, uid, toSequence, toTime]);
  return createHash('sha256').update(request).digest('hex').slice(0, 16);
}

/** Identifies the restore request of this OrderBook; see `backupVariables.recoveryId`. */
export function recoveryId(book: EffectiveBook): string {
  // A data loss that is accepted during the restore starts a new timeline, but the restored volume must still count.
  const history = book.state.step === 'Steady' ? book.metadata.uid : currentHistory(book);
  return `${history}-${requestDigest(book)}`;
}

function recoverContainerOf({ metadata }: OrderBook, pods: readonly Pod[]) {
  const first = pods.find((pod) => pod.metadata.name === memberName(metadata.name, 0));
  return first?.status?.initContainerStatuses?.find(({ name }) => name === RECOVER_CONTAINER);
}

/** Returns the restore result recorded on the claim, if it matches the restore request in `book`. */
function stampOf(book: OrderBook, claim: PersistentVolumeClaim): Restored | undefined {
  const stamp = parseJson(claimRecords.read(claim).restoredFrom) as { readonly request?: unknown } | null | undefined;
  if (claim.metadata.deletionTimestamp !== undefined || stamp?.request !== requestDigest(book)) return undefined;
  return restoredIn(stamp) ?? {};
}

/** Validates a `RecoveryResult` or a `claimRecords.restoredFrom` value, which has the sequence number as a string. */
export function restoredIn(value: unknown): Restored | undefined {
  const result = recoveryResultIn(value);
  return result && { ...result, sequence: String(result.sequence) };
}

function volumeInUse({ metadata, spec }: OrderBook, claims: readonly PersistentVolumeClaim[]): Rejection | undefined {
  // The init container verifies that a volume which was waiting for its data is still empty.
  if (claims.every((claim) => claimRecords.read(claim).awaitedHistory !== undefined)) return undefined;
  const names = claims.map((claim) => claim.metadata.name).join(', ');
  // The CRD does not let a standby lose its bootstrap before a promotion.
  const remedy =
    spec.bootstrap?.recovery.standby === true
      ? 'delete this OrderBook and apply it without spec.bootstrap, which makes it a primary'
      : 'remove spec.bootstrap';
  const message = `Cannot restore: an earlier OrderBook ${metadata.name} left the PersistentVolumeClaims ${names}. To restore, delete them or choose another name. To continue from their data, ${remedy}.`;
  return { reason: 'VolumeInUse', message };
}

/**
 * Adds the remedy to a message that reports a history without snapshots. Returns any other message unchanged.
 * `isTargetFixed` is set during a restore in place, which rejects every change of the backup target.
 */
export function withMissingBackupsRemedy(message: string, isTargetFixed = false): string {
  if (!message.includes(`${backupErrors.none}: There is no snapshot`)) return message;
  const remedy =
    'If the backups are lost, only an empty order book can start: delete this one and its PersistentVolumeClaims, and create it without spec.bootstrap.';
  const inPlace =
    'If the first PersistentVolumeClaim predates the restore, it still has the data: set spec.deletionPolicy to Retain, delete this order book and apply it again. Otherwise only an empty order book can start: delete this one and its PersistentVolumeClaims, and create it without spec.bootstrap.';
  return truncateMessage(
    isTargetFixed ? `${message} ${inPlace}` : `${message} If the backup target was changed, set it back. ${remedy}`,
  );
}

function noTarget({ book, source }: Effective): Rejection | undefined {
  if (recoveryTarget(book, source) !== undefined) return undefined;
  if (book.state.step !== 'Steady') {
    const message =
      'The order book reads its data from its backups, but spec.backup was removed. Set spec.backup.target back.';
    return { reason: 'NoBackupPlace', message };
  }
  const { orderBookName: name = '' } = book.spec.bootstrap?.recovery ?? {};
  const why =
    source === undefined
      ? `OrderBook ${name} does not exist in this namespace`
      : `OrderBook ${name} has no spec.backup`;
  return {
    reason: 'NoBackupPlace',
    message: `${why}. Set spec.bootstrap.recovery.target to the location of its backups.`,
  };
}
