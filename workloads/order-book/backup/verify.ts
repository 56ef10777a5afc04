import { createHash } from 'node:crypto';
import { CodedError } from '@sluice/kit';
import { errors, hasCode } from '../errors.ts';
import { decodeExchange, digest } from '../log/snapshot.ts';
import { type Archive, isUnencrypted } from './archive.ts';
import { type Point, snapshotName } from './contents.ts';
import { restore } from './restore.ts';
import { damaged } from './seal.ts';

/** Returns the SHA-256 digest of a state that `encodeExchange` serialized. */
export function digestOf(content: Uint8Array): string {
  return createHash('sha256').update(content).digest('hex');
}

/**
 * Restores one snapshot and compares it with the digest `expected`. Resolves to an error that describes the problem, or
 * to undefined if there is none. Rejects if the backup target is unavailable.
 */
export async function verifySnapshot(
  archive: Archive,
  point: Point,
  expected: string,
): Promise<CodedError | undefined> {
  const name = snapshotName(point);
  try {
    const stored = await archive.readSnapshot(point);
    if (stored === undefined) return damaged(name, 'disappeared after it was written');
    if (digest(decodeExchange(stored.content)) === expected) return undefined;
    return new CodedError(errors.backupDiffers, `Snapshot ${name} restores to a different state than was backed up.`);
  } catch (error) {
    if (hasCode(error, errors.backupDamaged, errors.snapshotCorrupt)) return error;
    throw error;
  }
}

/**
 * Replays the log from the previous snapshot up to `point`, and compares the result with the digest `expected`.
 * Resolves to an error that describes the problem, or to undefined if there is none. Rejects if the backup target is
 * unavailable. Skips an interval whose encryption key is no longer configured.
 */
export async function verifyLog(
  archive: Archive,
  point: Point,
  expected: string,
  onDamaged: (name: string) => void,
): Promise<CodedError | undefined> {
  const { sequence, timeMs } = point;
  const { snapshots } = await archive.contents();
  const previous = snapshots.findLast((other) => other.sequence <= sequence && other.timeMs !== timeMs);
  if (previous === undefined || previous.sequence === sequence) return undefined;
  try {
    const { exchange, base } = await restore(archive, { toSequence: sequence, beginBefore: sequence, onDamaged });
    if (digest(exchange) !== expected) {
      const message = `Replaying the log from command ${base.sequence} gives a different state than the snapshot of command ${sequence}.`;
      return new CodedError(errors.backupDiffers, message);
    }
    return base.timeMs === previous.timeMs ? undefined : damaged(snapshotName(previous));
  } catch (error) {
    if (hasCode(error, errors.backupSecret, errors.backupNone)) return undefined;
    // Skip the check for the first encrypted snapshot, because the backup objects before it are unencrypted.
    if (isUnencrypted(error)) return undefined;
    if (hasCode(error, errors.backupUnavailable) || !(error instanceof CodedError)) throw error;
    return error;
  }
}
