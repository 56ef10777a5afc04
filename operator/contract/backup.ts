/** Name of the backup pod's StatefulSet, ServiceAccount and Lease. */
export function backupName(book: string): string {
  return `${book}-backup`;
}

/** Environment variables of the backup program, which also restores. See `variables` for those of every program. */
export const backupVariables = {
  /** Name and namespace of the OrderBook whose backups are written or read. */
  book: 'SLUICE_BACKUP_BOOK',
  namespace: 'SLUICE_BACKUP_NAMESPACE',
  /**
   * Identifies one history among those stored under the book's name: the UID of the OrderBook, followed by `-<timeline>` after a reset or
   * a quorum recovery.
   */
  uid: 'SLUICE_BACKUP_UID',
  /** The backup target: a directory, `s3://bucket/prefix`, `azure://account/container/prefix` or `gs://bucket/prefix`. */
  target: 'SLUICE_BACKUP_TARGET',
  endpoint: 'SLUICE_BACKUP_ENDPOINT',
  region: 'SLUICE_BACKUP_REGION',
  /** `true`: credentials come from the pod's workload identity instead of from files. */
  podIdentity: 'SLUICE_BACKUP_POD_IDENTITY',
  /** Directory that holds `backupSecretFiles`. */
  secrets: 'SLUICE_BACKUP_SECRETS',
  /** `true` if the backups are encrypted, so that the program requires an encryption key. */
  encrypted: 'SLUICE_BACKUP_ENCRYPTED',
  schedule: 'SLUICE_BACKUP_SCHEDULE',
  retentionDays: 'SLUICE_BACKUP_RETENTION_DAYS',
  verify: 'SLUICE_BACKUP_VERIFY',
  toSequence: 'SLUICE_RECOVER_TO_SEQUENCE',
  toTime: 'SLUICE_RECOVER_TO_TIME',
  /**
   * Identifies the restore request. A repeated run with the same ID reports its earlier result. Any other data on the volume fails with
   * `backupErrors.volumeInUse`.
   */
  recoveryId: 'SLUICE_RECOVER_ID',
  /** For a restore in place: the history that the order book leaves, whose order and trade IDs it must not reuse. */
  replaces: 'SLUICE_RECOVER_REPLACES',
  /**
   * Set if the order book restores its own name, but backs up elsewhere. The restore then fails if another history has
   * continued the requested one, unless this is that history's UID or `always`.
   */
  ignoredHistory: 'SLUICE_RECOVER_IGNORED_HISTORY',
  /** Set if the new order book replaces the restored one, which must therefore have stopped. */
  requiresStop: 'SLUICE_RECOVER_REQUIRES_STOP',
  /** File that receives the `RecoveryResult` as JSON. In a pod, this is the container's termination log. */
  recoveryResult: 'SLUICE_RECOVER_RESULT',
} as const;

/** Files in the directory `backupVariables.secrets`. */
export const backupSecretFiles = {
  accessKeyId: 'access-key-id',
  secretAccessKey: 'secret-access-key',
  sessionToken: 'session-token',
  azureAccountKey: 'azure-account-key',
  azureSasToken: 'azure-sas-token',
  gcsServiceAccountKey: 'gcs-service-account-key',
  /** CA certificates to trust, in PEM format. */
  ca: 'ca.crt',
  /** The key that encrypts new objects. */
  passphrase: 'encryption-key',
} as const;

/** Prefix of the files in `backupVariables.secrets` that hold earlier encryption keys, which are used only for reading. */
export const PREVIOUS_KEY_PREFIX = 'previous-encryption-key-';

/** Annotations of the Lease `<book>-backup`. The backup pod writes all of them except `requests`. */
export const backupKeys = {
  /** `ok`, or an error code. */
  state: 'sluice.dev/backup-state',
  /** The error message, if archiving fails. */
  sentence: 'sluice.dev/backup-sentence',
  /** When the latest snapshot was completed, in RFC 3339 format. */
  backedUpAt: 'sluice.dev/backed-up-at',
  /** ID of the key that encrypts the latest snapshot. Absent if that snapshot is unencrypted. */
  keyId: 'sluice.dev/backup-key-id',
  /** When a backup was last verified by a test restore. */
  restoredAt: 'sluice.dev/restored-at',
  /** The duration of that test restore in milliseconds. */
  restoreMs: 'sluice.dev/restore-ms',
  /** Sequence number of the last archived command. */
  sequence: 'sluice.dev/backup-sequence',
  /** The result of the latest backup verification: `ok` or an error code. Absent before the first verification. */
  verifyState: 'sluice.dev/backup-verify-state',
  /** The error message, if the verification failed. */
  verifyMessage: 'sluice.dev/backup-verify-message',
  /** The history that `range` and `snapshots` describe; see `backupVariables.uid`. */
  uid: 'sluice.dev/backup-uid',
  /** The `RestorableRange` as JSON. Absent before the first snapshot. */
  range: 'sluice.dev/backup-range',
  /** The newest `REPORTED_SNAPSHOTS` snapshots as a JSON array of `SnapshotRecord`, oldest first. */
  snapshots: 'sluice.dev/backup-snapshots',
  /**
   * Written by the operator: comma-separated UIDs of at most `MAX_BACKUP_REQUESTS` pending Backup resources. For UIDs that no record lists
   * yet, the pod takes one snapshot that contains every command acknowledged before it read them.
   */
  requests: 'sluice.dev/backup-requests',
} as const;

export const REPORTED_SNAPSHOTS = 10;
export const MAX_BACKUP_REQUESTS = 16;

/** The part of a book's history that its backups can restore. Times are in RFC 3339 format. */
export interface RestorableRange {
  readonly fromSequence: number;
  readonly fromTime: string;
  readonly toSequence: number;
  readonly toTime: string;
  /** Number of intervals within the range that cannot be restored. */
  readonly gaps: number;
}

/** One snapshot in the backup target. */
export interface SnapshotRecord {
  /** Object name, relative to the directory of the book's backups. */
  readonly name: string;
  /** Sequence number of the last command in the snapshot. */
  readonly sequence: number;
  /** When the snapshot was taken, in RFC 3339 format. */
  readonly takenAt: string;
  /** Size of the stored snapshot in bytes. */
  readonly bytes: number;
  /** Whether the snapshot was restored and matched the book. */
  readonly verified: boolean;
  /** ID of the encryption key. Absent for an unencrypted snapshot. */
  readonly keyId?: string;
  /**
   * The UIDs of the Backup resources that requested this snapshot (see `backupKeys.requests`). Empty for a scheduled
   * snapshot.
   */
  readonly requests: readonly string[];
}

/** What a successful restore produced. */
export interface RecoveryResult {
  /** The ID of the backup history that was restored; see `backupVariables.uid`. */
  readonly uid: string;
  /** Sequence number of the last restored command. */
  readonly sequence: number;
  /** The point in time that the restored state corresponds to, in RFC 3339 format. */
  readonly time: string;
}

/** Error codes of the backup program. */
export const backupErrors = {
  unavailable: 'SLUICE_BACKUP_UNAVAILABLE',
  secret: 'SLUICE_BACKUP_SECRET',
  damaged: 'SLUICE_BACKUP_DAMAGED',
  gap: 'SLUICE_BACKUP_GAP',
  none: 'SLUICE_BACKUP_NONE',
  differs: 'SLUICE_BACKUP_DIFFERS',
  unreachable: 'SLUICE_BACKUP_NO_MEMBER',
  /** Several histories are stored under the book's name, and the request names none of them. */
  ambiguous: 'SLUICE_BACKUP_AMBIGUOUS',
  /** The volume to restore to already holds an order book. */
  volumeInUse: 'SLUICE_BACKUP_VOLUME_IN_USE',
  /**
   * The order book's replicated log is behind the archived history or differs from it, so the backup pod has stopped
   * appending to that history.
   */
  diverged: 'SLUICE_BACKUP_DIVERGED',
  /** A standby was promoted from the history, so no backup pod may change it and no other standby may be promoted. */
  fenced: 'SLUICE_BACKUP_FENCED',
  /** The backup target has no conditional writes, which a promotion needs. */
  unconditional: 'SLUICE_BACKUP_NO_CONDITIONAL_WRITES',
  /** The primary has started a later history than the one that a standby follows. */
  superseded: 'SLUICE_BACKUP_SUPERSEDED',
  /** The order book's name has another history, or the target has lost the one that a standby followed. */
  ownership: 'SLUICE_BACKUP_OWNERSHIP',
  /** An option or an environment variable of the program is invalid. */
  usage: 'SLUICE_BACKUP_USAGE',
} as const;
