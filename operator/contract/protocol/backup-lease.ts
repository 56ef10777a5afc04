import {
  backupKeys,
  MAX_BACKUP_REQUESTS,
  REPORTED_SNAPSHOTS,
  type RestorableRange,
  type SnapshotRecord,
} from '../backup.ts';
import { PIN_KEY } from '../sequence-counter.ts';
import {
  type FenceCheck,
  fenceKeys,
  isSuccessor,
  type NamedHistory,
  type OwnershipConflict,
  parseFenceCheck,
} from '../standby.ts';
import { isHistoryFolder, type RestoreCheck, type RestoreCheckResult, transitionKeys } from '../transition.ts';
import { codec, type FieldType, field, volatileField } from './codec.ts';
import * as type from './field-types.ts';
import { dataShapeIn, isCount, isIdentifier, isTime, problemIn, propertiesOf, recoveryResultIn } from './json.ts';

// The Lease `<book>-backup`. The key tables document the meaning of each field.

const MAX_WARNINGS = 8;

/** Any text other than `false` reports a fence, so that a malformed value stops the order book. */
const fencePresence: FieldType<boolean> = {
  decode: (text) => (text === '' ? undefined : text !== 'false'),
  encode: String,
};

const fenceCheck: FieldType<FenceCheck> = { decode: parseFenceCheck, encode: (check) => JSON.stringify(check) };

const requestUids: FieldType<readonly string[]> = {
  ...type.list,
  decode: (text) =>
    text
      .split(',', MAX_BACKUP_REQUESTS)
      .map((uid) => uid.trim())
      .filter(isIdentifier),
};

/** What the backup pod reports in its Lease. */
export const backupReport = codec({
  pin: field(PIN_KEY, type.anyText),
  state: field(backupKeys.state, type.stateCode),
  message: field(backupKeys.sentence, type.message),
  uid: field(backupKeys.uid, type.identifier),
  sequence: volatileField(backupKeys.sequence, type.count()),
  backedUpAtMs: field(backupKeys.backedUpAt, type.utcTime),
  keyId: field(backupKeys.keyId, type.anyText),
  restoredAtMs: field(backupKeys.restoredAt, type.utcTime),
  restoreMs: field(backupKeys.restoreMs, type.milliseconds),
  verifyState: field(backupKeys.verifyState, type.stateCode),
  verifyMessage: field(backupKeys.verifyMessage, type.message),
  range: field(backupKeys.range, type.json(rangeIn)),
  snapshots: field(backupKeys.snapshots, type.json(snapshotsIn)),
  isFenced: field(fenceKeys.isPresent, fencePresence),
  fenceLocation: field(fenceKeys.location, type.nonEmptyText),
  fenceCheck: field(fenceKeys.check, fenceCheck),
  /** The members' requests, if the last check of the fences failed. */
  failedRequests: field('sluice.dev/fence-check-failed', type.list),
  /** Why the backup pod clears no member until a user has decided, as JSON. */
  conflict: field('sluice.dev/ownership-conflict', type.json(conflictIn)),
  /** When the backup pod last found that the target had lost backups or the ownership record. */
  lostAtMs: field('sluice.dev/backup-lost-at', type.utcTime),
  /** The names of retained objects that failed their checksum, as JSON. A new backup pod starts from them. */
  damagedObjects: field('sluice.dev/backup-damaged-objects', type.json(namesIn)),
  /** The IDs of the encryption keys that retained snapshots need and the Secrets lack, as JSON. */
  missingKeys: field('sluice.dev/backup-missing-keys', type.json(namesIn)),
  /** Those of `keptSnapshots` that are missing or damaged, as JSON. Release 1.0.0 keeps none, and does not report this. */
  missingSnapshots: field('sluice.dev/backup-missing-snapshots', type.json(namesIn)),
  restoreChecked: field(transitionKeys.checked, type.json(restoreCheckResultIn)),
});

/** What the operator tells the backup pod in its Lease. */
export const backupDirectives = codec({
  requests: field(backupKeys.requests, requestUids),
  /** The snapshots of on-demand Backups, as JSON. They do not expire, and no snapshot does while this is absent. */
  keptSnapshots: field('sluice.dev/kept-snapshots', type.json(namesIn)),
  restoreCheck: field(transitionKeys.check, type.json(restoreCheckIn)),
  /** The UID of the history to close for a restore in place, so that no standby can be promoted from it. */
  close: field('sluice.dev/close-history', type.identifier),
  /** With `close`: the user has confirmed that the restore may undo a promotion. */
  mayUndo: field('sluice.dev/may-undo-promotion', type.marker),
  /** The UID in the user's `HistoryChoice`, if that is `new`. */
  ignoredHistory: field('sluice.dev/ignored-history', type.identifier),
  /** The value of `bookRequests.removeFence`. */
  removedFence: field('sluice.dev/removed-fence', type.identifier),
  /** After a lost quorum: the last command of the survivor, which the backups must not exceed. */
  survivorSequence: field('sluice.dev/survivor-sequence', type.decimal),
  /** For a promoted standby: the history that it has taken over, and the last command of that, as JSON. */
  promotedFrom: field(
    'sluice.dev/promoted-from',
    type.json((value) => (isSuccessor(value) ? value : undefined)),
  ),
  /** The URL of the last backup target that the order book has left with backups in it. */
  formerTarget: field('sluice.dev/former-backup-target', type.nonEmptyText),
});

function namesIn(value: unknown): readonly string[] | undefined {
  return Array.isArray(value) && value.every((name) => typeof name === 'string') ? value : undefined;
}

function conflictIn(value: unknown): OwnershipConflict | undefined {
  const { type: kind, others, data } = propertiesOf(value);
  const [history] = namedHistoryIn(value);
  if ((kind !== 'EarlierHistory' && kind !== 'HistoryLost') || history === undefined) return undefined;
  return {
    type: kind,
    ...history,
    ...((data === 'Behind' || data === 'Unrelated') && { data }),
    ...(Array.isArray(others) && { others: others.flatMap(namedHistoryIn) }),
  };
}

function namedHistoryIn(value: unknown): NamedHistory[] {
  const { folder, lastTime, isLive } = propertiesOf(value);
  return isHistoryFolder(folder)
    ? [{ folder, ...(isTime(lastTime) && { lastTime }), ...(isLive === true && { isLive }) }]
    : [];
}

function rangeIn(value: unknown): RestorableRange | undefined {
  const { fromSequence, fromTime, toSequence, toTime, gaps } = propertiesOf(value);
  if (!isCount(fromSequence) || !isCount(toSequence) || !isCount(gaps) || !isTime(fromTime) || !isTime(toTime)) {
    return undefined;
  }
  return { fromSequence, fromTime, toSequence, toTime, gaps: Math.min(gaps, 1_000_000) };
}

function snapshotsIn(value: unknown): readonly SnapshotRecord[] | undefined {
  return Array.isArray(value) ? value.slice(-REPORTED_SNAPSHOTS).filter(isSnapshot) : undefined;
}

function isSnapshot(value: unknown): value is SnapshotRecord {
  const { name, sequence, takenAt, bytes, verified, keyId, requests } = propertiesOf(value);
  return (
    typeof name === 'string' &&
    /^[\w./-]{1,253}$/.test(name) &&
    isCount(sequence) &&
    isTime(takenAt) &&
    isCount(bytes) &&
    typeof verified === 'boolean' &&
    (keyId === undefined || isIdentifier(keyId)) &&
    Array.isArray(requests)
  );
}

function restoreCheckIn(value: unknown): RestoreCheck | undefined {
  const { id, folder, toSequence, toTime, shape } = propertiesOf(value);
  if (typeof id !== 'string' || !isHistoryFolder(folder)) return undefined;
  return isOptionalText(toSequence) && isOptionalText(toTime)
    ? { id, folder, toSequence, toTime, shape: dataShapeIn(shape) }
    : undefined;
}

function isOptionalText(value: unknown): value is string | undefined {
  return value === undefined || typeof value === 'string';
}

function restoreCheckResultIn(value: unknown): RestoreCheckResult | undefined {
  const given = propertiesOf(value);
  if (typeof given.id !== 'string') return undefined;
  const restored = recoveryResultIn(given.restored);
  const problem = problemIn(given.problem);
  const { folder, warnings, canceledOrders } = given;
  return {
    id: given.id,
    ...(restored && { restored }),
    ...(isHistoryFolder(folder) && { folder }),
    ...(Array.isArray(warnings) && {
      warnings: warnings.slice(0, MAX_WARNINGS).filter((one) => typeof one === 'string'),
    }),
    ...(isCount(canceledOrders) && { canceledOrders }),
    ...(problem && { problem }),
    isFinal: given.isFinal === true,
  };
}
