import { CodedError } from '@sluice/kit';
import type { Logger } from '@sluice/runtime/telemetry';
import { errors, hasCode } from '../errors.ts';
import { type Archive, isUnencrypted, type Watermark } from './archive.ts';
import { type Contents, snapshotName } from './contents.ts';
import { type Restored, restore } from './restore.ts';
import type { EncryptionKey } from './seal.ts';
import type { ArchiveEnd } from './service/follower.ts';
import type { Backups } from './service/lease-report.ts';

/** What an archiver needs to continue a history. */
export interface Resumption {
  readonly contents: Contents;
  readonly key: EncryptionKey | undefined;
  /** The newest watermark (record of how far the log is archived) that the configured encryption keys authenticate. */
  readonly watermark: Watermark | undefined;
  readonly end: ArchiveEnd;
  /**
   * The newest state in the backups, or undefined if it cannot be restored. In that case, the backup pod builds its
   * copy of the order book from the members' data.
   */
  readonly restored: Restored | undefined;
  readonly damaged: readonly string[];
  readonly needsSnapshot: boolean;
  /** Whether the next snapshot is the first encrypted one after unencrypted ones. */
  readonly enablesEncryption: boolean;
  readonly state: Omit<Backups, 'sequence' | 'range'>;
}

/**
 * Reads the end of a backup history, so that an archiver can continue it. Rejects with SLUICE_BACKUP_UNAVAILABLE,
 * SLUICE_BACKUP_SECRET, SLUICE_BACKUP_DIVERGED, SLUICE_BACKUP_FENCED or SLUICE_LATER_VERSION.
 */
export async function resume(
  options: { readonly archive: Archive; readonly log: Logger; readonly verifies: boolean },
  reported: Backups | undefined,
): Promise<Resumption> {
  const { archive, log, verifies } = options;
  await archive.fence.check();
  const { current: key } = await archive.keys();
  const contents = await archive.contents();
  if (contents.isDiverged) throw divergedError(archive, 'an earlier backup pod detected a rollback of the order book');
  const newest = contents.snapshots.at(-1);
  const damaged: string[] = [];
  let restored: Restored | undefined;
  try {
    restored = newest && (await restore(archive, { onDamaged: (name) => damaged.push(name) }));
  } catch (error) {
    if (!(error instanceof CodedError) || hasCode(error, errors.backupUnavailable, errors.laterVersion)) throw error;
    log.warn({ err: error }, "the newest backup cannot be continued, so a snapshot is taken from the members' data");
  }
  const watermark = await archive.readWatermark(contents).catch(unreadable);
  // It is safe to take the last archived batch's header from an unencrypted watermark, because a forged header can only
  // stop the backups.
  const { anchor } =
    watermark ?? (await archive.readWatermark(contents, { allowUnencrypted: true }).catch(unreadable)) ?? {};
  // Use the key ID in the Lease to decide whether the history was already encrypted, because an attacker with write
  // access only to the backup target cannot change the Lease.
  const enablesEncryption =
    key !== undefined &&
    newest !== undefined &&
    restored === undefined &&
    reported?.keyId === undefined &&
    (await archive.readSnapshot(newest).then(() => false, isUnencryptedOrThrow));

  const names = new Set(contents.snapshots.map(snapshotName));
  const { verifiedMs, restoreMs, verification, keyId, snapshots = [] } = (newest && reported) ?? {};
  // Detect whether the previous backup process was killed before it had verified and reported its snapshot.
  const isUnreported = reported !== undefined && (reported.takenMs !== newest?.timeMs || (verifies && !verifiedMs));
  return {
    contents,
    key,
    watermark,
    end: { sequence: restored?.exchange.sequence ?? contents.end, anchor },
    restored,
    damaged,
    needsSnapshot: restored === undefined || restored.base.keyId !== key?.id || damaged.length > 0 || isUnreported,
    enablesEncryption,
    state: {
      takenMs: restored?.base.timeMs ?? (newest && reported?.takenMs),
      keyId: restored === undefined ? (keyId ?? reported?.keyId) : restored.base.keyId,
      verifiedMs,
      restoreMs,
      verification,
      snapshots: snapshots.filter(({ name }) => names.has(name)),
    },
  };
}

function unreadable(error: unknown): undefined {
  if (hasCode(error, errors.backupDamaged, errors.backupSecret)) return undefined;
  throw error;
}

function isUnencryptedOrThrow(error: unknown): boolean {
  return isUnencrypted(error) || (unreadable(error) ?? false);
}

export function divergedError({ description }: Archive, reason: string): CodedError {
  const message = `The members' log does not continue the backups of ${description}: ${reason}. Nothing more is archived there. Restore the order book from these backups, or back it up to another prefix or volume.`;
  return new CodedError(errors.backupDiverged, message);
}
