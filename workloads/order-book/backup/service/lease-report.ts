import {
  type AnnotationPatch,
  type Annotations,
  backupReport,
  type RestorableRange,
  type SnapshotRecord,
} from '@sluice/contract';
import { CodedError } from '@sluice/kit';

// Translates between the state of the backups and the annotations of the Lease `<book>-backup`.

export interface Problem {
  readonly code: string;
  readonly message: string;
}

/** The state of the backups, as the Lease reports it. */
export interface Backups {
  /** Sequence number of the last archived command. */
  readonly sequence: number;
  /** When the latest snapshot was taken, and the ID of its encryption key. */
  readonly takenMs?: number | undefined;
  readonly keyId?: string | undefined;
  /** When a snapshot last passed verification by a test restore, and how long that restore took. */
  readonly verifiedMs?: number | undefined;
  readonly restoreMs?: number | undefined;
  /** The outcome of the latest verification. */
  readonly verification?: Problem | 'ok' | undefined;
  readonly range?: RestorableRange | undefined;
  readonly snapshots: readonly SnapshotRecord[];
  /** See the fields of `backupReport`. */
  readonly damagedObjects?: readonly string[] | undefined;
  readonly missingKeys?: readonly string[] | undefined;
  readonly missingSnapshots?: readonly string[] | undefined;
}

export function problemOf(error: Error): Problem {
  return { code: error instanceof CodedError ? error.code : 'SLUICE_INTERNAL', message: error.message };
}

export function healthAnnotations(health: Problem | 'ok'): AnnotationPatch {
  if (health === 'ok') return backupReport.patch({ state: health, message: '' });
  return backupReport.patch({ state: health.code, message: health.message });
}

/** Converts the state of the backups to Lease annotations, and removes those without a value. */
export function backupAnnotations(uid: string, backups: Backups): AnnotationPatch {
  const { sequence, takenMs, keyId, verifiedMs, restoreMs, verification, range, snapshots } = backups;
  return backupReport.patch({
    uid,
    sequence,
    backedUpAtMs: takenMs,
    keyId,
    restoredAtMs: verifiedMs,
    restoreMs: restoreMs === undefined ? undefined : Math.ceil(restoreMs),
    verifyState: verification === 'ok' ? verification : verification?.code,
    verifyMessage: verification === 'ok' ? '' : verification?.message,
    range,
    snapshots,
    damagedObjects: backups.damagedObjects,
    missingKeys: backups.missingKeys,
    missingSnapshots: backups.missingSnapshots,
  });
}

/** Parses the backup state that an earlier backup process wrote to the Lease. Malformed values count as absent. */
export function parseBackups(annotations: Annotations): Backups {
  const report = backupReport.decode(annotations);
  const { verifyState: code, verifyMessage: message = '' } = report;
  return {
    sequence: report.sequence ?? 0,
    takenMs: report.backedUpAtMs,
    keyId: report.keyId,
    verifiedMs: report.restoredAtMs,
    restoreMs: report.restoreMs,
    verification: code === undefined || code === 'ok' ? code : { code, message },
    range: report.range,
    snapshots: report.snapshots ?? [],
    damagedObjects: report.damagedObjects,
    missingKeys: report.missingKeys,
    missingSnapshots: report.missingSnapshots,
  };
}
