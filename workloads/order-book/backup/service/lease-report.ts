import { backupKeys, MAX_BACKUP_REQUESTS, type RestorableRange, type SnapshotRecord } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { isoOf } from '../range.ts';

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
}

type Annotations = Readonly<Record<string, string | undefined>>;

const MAX_MESSAGE_LENGTH = 1_024;

export function problemOf(error: Error): Problem {
  return { code: error instanceof CodedError ? error.code : 'SLUICE_INTERNAL', message: error.message };
}

export function healthAnnotations(health: Problem | 'ok'): Annotations {
  return {
    [backupKeys.state]: health === 'ok' ? health : health.code,
    [backupKeys.sentence]: health === 'ok' ? '' : health.message.slice(0, MAX_MESSAGE_LENGTH),
  };
}

/** Converts the state of the backups to Lease annotations. An undefined value means that the annotation is removed. */
export function backupAnnotations(uid: string, backups: Backups): Annotations {
  const { sequence, takenMs, keyId, verifiedMs, restoreMs, verification, range, snapshots } = backups;
  return {
    [backupKeys.uid]: uid,
    [backupKeys.sequence]: String(sequence),
    [backupKeys.backedUpAt]: takenMs === undefined ? undefined : isoOf(takenMs),
    [backupKeys.keyId]: keyId,
    [backupKeys.restoredAt]: verifiedMs === undefined ? undefined : isoOf(verifiedMs),
    [backupKeys.restoreMs]: restoreMs === undefined ? undefined : String(Math.ceil(restoreMs)),
    [backupKeys.verifyState]: verification === 'ok' ? verification : verification?.code,
    [backupKeys.verifyMessage]: verification === 'ok' ? '' : verification?.message.slice(0, MAX_MESSAGE_LENGTH),
    [backupKeys.range]: range && JSON.stringify(range),
    [backupKeys.snapshots]: JSON.stringify(snapshots),
  };
}

/** Parses the backup state that an earlier backup process wrote to the Lease. Malformed values count as absent. */
export function parseBackups(annotations: Annotations): Backups {
  const finite = (value: number): number | undefined => (Number.isFinite(value) ? value : undefined);
  const code = annotations[backupKeys.verifyState];
  const message = annotations[backupKeys.verifyMessage] ?? '';
  const snapshots = parseJson(annotations[backupKeys.snapshots]);
  return {
    sequence: finite(Number(annotations[backupKeys.sequence])) ?? 0,
    takenMs: finite(Date.parse(annotations[backupKeys.backedUpAt] ?? '')),
    keyId: annotations[backupKeys.keyId],
    verifiedMs: finite(Date.parse(annotations[backupKeys.restoredAt] ?? '')),
    restoreMs: finite(Number(annotations[backupKeys.restoreMs])),
    verification: code === undefined || code === 'ok' ? code : { code, message },
    range: (parseJson(annotations[backupKeys.range]) ?? undefined) as RestorableRange | undefined,
    snapshots: Array.isArray(snapshots) ? snapshots.filter(isRecord) : [],
  };
}

export function parseRequests(annotations: Annotations): string[] {
  const uids = annotations[backupKeys.requests]?.split(',', MAX_BACKUP_REQUESTS) ?? [];
  return uids.map((uid) => uid.trim()).filter((uid) => /^[\w-]{1,64}$/.test(uid));
}

function isRecord(value: Partial<SnapshotRecord> | null): value is SnapshotRecord {
  return typeof value?.name === 'string' && Array.isArray(value.requests);
}

export function parseJson(text: string | undefined): unknown {
  try {
    return text === undefined ? undefined : JSON.parse(text);
  } catch {
    return undefined;
  }
}
