import { backupErrors, DATA_LOST, publishErrors } from '@sluice/contract';
import { CodedError, defineErrors } from '@sluice/kit/coded-error';
import { rejections } from './rejections.ts';

/** All rejections and errors of the order book, except for those that are common to all Sluice services. */
export const errors = defineErrors({
  ...rejections,
  logUnavailable: {
    code: 'SLUICE_LOG_UNAVAILABLE',
    status: 503,
    title: 'The Raft sidecar is unavailable or failed a request',
  },
  replicaFailed: {
    code: 'SLUICE_REPLICA_FAILED',
    status: 503,
    title: 'The member has stopped replicating and must be restarted',
  },
  memberBehind: {
    code: 'SLUICE_MEMBER_BEHIND',
    status: 503,
    title: 'The member has not yet applied the requested sequence number',
  },
  resumeUnavailable: {
    code: 'SLUICE_RESUME_UNAVAILABLE',
    status: 410,
    title: 'The member does not have the account events after the requested position',
  },
  timelineChanged: {
    code: 'SLUICE_TIMELINE_CHANGED',
    status: 412,
    title: 'The request depends on the state before a restore or a data loss',
  },
  malformedApiKey: { code: 'SLUICE_MALFORMED_API_KEY', status: 401, title: 'The API key has an invalid format' },
  invalidApiKey: { code: 'SLUICE_INVALID_API_KEY', status: 401, title: 'The API key is unknown or has been revoked' },
  readOnlyApiKey: { code: 'SLUICE_READ_ONLY_API_KEY', status: 403, title: 'The API key is read-only' },
  incompleteSignature: {
    code: 'SLUICE_INCOMPLETE_SIGNATURE',
    status: 400,
    title: 'The signature or timestamp of a signed request is missing or malformed',
  },
  invalidSignature: {
    code: 'SLUICE_INVALID_SIGNATURE',
    status: 401,
    title: 'The signature of the request is not valid',
  },
  invalidRecvWindow: { code: 'SLUICE_INVALID_RECV_WINDOW', status: 400, title: 'The receive window is not valid' },
  staleTimestamp: {
    code: 'SLUICE_STALE_TIMESTAMP',
    status: 401,
    title: 'The timestamp of the request is older than its receive window',
  },
  futureTimestamp: {
    code: 'SLUICE_FUTURE_TIMESTAMP',
    status: 401,
    title: "The timestamp of the request is ahead of the server's time",
  },
  invalidPublicKey: { code: 'SLUICE_INVALID_PUBLIC_KEY', status: 400, title: 'The public key is not an Ed25519 key' },
  apiKeysDisabled: { code: 'SLUICE_API_KEYS_DISABLED', status: 404, title: 'The order book does not accept API keys' },
  apiKeySecret: {
    code: 'SLUICE_API_KEY_SECRET',
    status: 503,
    title: 'The root secret of the API keys is missing or too short',
    retryAfterSeconds: 5,
  },
  journalCorrupt: { code: 'SLUICE_JOURNAL_CORRUPT', status: 500, title: 'The journal is damaged' },
  journalGap: { code: 'SLUICE_JOURNAL_GAP', status: 500, title: 'A part of the journal is missing' },
  journalRegressed: { code: 'SLUICE_JOURNAL_REGRESSED', status: 500, title: 'The journal ends before its snapshot' },
  dataLost: { code: DATA_LOST, status: 500, title: 'The volume lacks commands that the order book acknowledged' },
  snapshotCorrupt: { code: 'SLUICE_SNAPSHOT_CORRUPT', status: 500, title: 'A snapshot is damaged' },
  timelineDamaged: { code: 'SLUICE_TIMELINE_DAMAGED', status: 500, title: 'The timeline file is damaged' },
  laterVersion: {
    code: 'SLUICE_LATER_VERSION',
    status: 500,
    title: 'The data directory was written by a newer version',
  },
  directoryInUse: {
    code: 'SLUICE_DIRECTORY_IN_USE',
    status: 500,
    title: 'The data directory is in use by another process',
  },
  volumeReplicated: {
    code: 'SLUICE_VOLUME_REPLICATED',
    status: 500,
    title: 'The volume has a replicated log, but the order book is configured with a file journal',
  },
  directoryUnusable: { code: 'SLUICE_DIRECTORY_UNUSABLE', status: 500, title: 'The data directory cannot be used' },
  directoryLost: {
    code: 'SLUICE_DIRECTORY_LOST',
    status: 500,
    title: 'The data directory or its journal was deleted, moved or replaced while in use',
  },
  unreachable: { code: 'SLUICE_UNREACHABLE', status: 503, title: 'The order book is unreachable' },
  ambiguousSymbol: {
    code: 'SLUICE_AMBIGUOUS_SYMBOL',
    status: 500,
    title: 'Two symbols have the same name in the Binance-compatible API',
  },
  outboxDiffers: {
    code: 'SLUICE_OUTBOX_DIFFERS',
    status: 500,
    title: 'The trades in the outbox differ from those replayed from the journal',
  },
  outboxDamaged: { code: 'SLUICE_OUTBOX_DAMAGED', status: 500, title: 'The outbox of unpublished trades is damaged' },
  brokerUnavailable: {
    code: publishErrors.unavailable,
    status: 503,
    title: 'The message broker is unavailable or rejects trades',
  },
  historyUnreachable: {
    code: 'SLUICE_HISTORY_UNREACHABLE',
    status: 503,
    title: 'The order book cannot forward the request to its trade history',
    retryAfterSeconds: 1,
  },
  publishSecret: {
    code: publishErrors.secret,
    status: 503,
    title: 'The credentials or certificates for the broker cannot be read',
  },
  publishSecretFormat: {
    code: publishErrors.secretFormat,
    status: 503,
    title: 'The credentials or certificates for the broker have an invalid format',
  },
  publishGap: {
    code: publishErrors.gap,
    status: 500,
    title: 'The broker lost trades that the outbox no longer has',
  },
  publishAhead: {
    code: publishErrors.ahead,
    status: 500,
    title: 'The broker has more trades than the order book has executed',
  },
  publishDiffers: {
    code: publishErrors.differs,
    status: 500,
    title: "A trade at the broker differs from the order book's trade with the same number",
  },
  publishForeign: {
    code: publishErrors.foreign,
    status: 500,
    title: "Another publisher is writing to the broker's trade stream",
  },
  backupUnavailable: {
    code: backupErrors.unavailable,
    status: 503,
    title: 'The backup target is unavailable',
  },
  backupSecret: {
    code: backupErrors.secret,
    status: 503,
    title: 'The credentials or an encryption key for the backups are missing',
  },
  backupDamaged: {
    code: backupErrors.damaged,
    status: 500,
    title: 'A backup object is damaged',
  },
  backupGap: { code: backupErrors.gap, status: 500, title: 'Commands are missing from the backups' },
  backupNone: { code: backupErrors.none, status: 404, title: 'No backup matches the name or the recovery target' },
  backupDiffers: {
    code: backupErrors.differs,
    status: 500,
    title: 'A restored backup differs from the order book',
  },
  backupNoMember: {
    code: backupErrors.unreachable,
    status: 503,
    title: 'The backup pod cannot read the replicated log from any member',
  },
  backupAmbiguous: {
    code: backupErrors.ambiguous,
    status: 409,
    title: 'The backup target holds several histories under this name',
  },
  backupVolumeInUse: {
    code: backupErrors.volumeInUse,
    status: 409,
    title: 'The volume to restore to already holds an order book',
  },
  backupDiverged: {
    code: backupErrors.diverged,
    status: 409,
    title: 'The replicated log has diverged from the backups',
  },
  backupFenced: { code: backupErrors.fenced, status: 409, title: 'A standby was promoted from these backups' },
  backupUnconditional: {
    code: backupErrors.unconditional,
    status: 500,
    title: 'The backup target does not support conditional writes',
  },
  backupSuperseded: {
    code: backupErrors.superseded,
    status: 409,
    title: 'The primary has started a later history than the one that the standby follows',
  },
  backupOwnership: {
    code: backupErrors.ownership,
    status: 409,
    title: 'The backup target does not show that the order book may accept commands',
  },
  backupUsage: { code: backupErrors.usage, status: 400, title: 'An option of the backup program is invalid' },
  publishStream: {
    code: publishErrors.stream,
    status: 500,
    title: "The broker's stream is not configured to accept the trades",
  },
});

/** Whether `error` is a CodedError with the code of one of `definitions`. */
export function hasCode(error: unknown, ...definitions: readonly { readonly code: string }[]): error is CodedError {
  return error instanceof CodedError && definitions.some(({ code }) => code === error.code);
}

/** Whether `error` rejects a request because this member is not the leader. Such a request has had no effect. */
export function isNotLeader(error: unknown): boolean {
  return hasCode(error, errors.notLeader);
}
