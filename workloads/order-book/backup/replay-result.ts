import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';
import type { Watermark } from './archive.ts';
import type { Contents, Point } from './contents.ts';
import type { Limit } from './limit.ts';
import { describeRange, isoOf, rangeOf } from './range.ts';

// Decides whether the replay of a restore has reached its recovery target, and explains why not.

interface Request {
  /** Names the backups in messages. */
  readonly description: string;
  readonly target: Limit;
  readonly contents: Contents;
}

interface Replay extends Request {
  /** The snapshot that the replay started from, and its backup format. */
  readonly snapshot: Point;
  readonly format: number;
  /** The record of how far the log is archived, or why it cannot be read. */
  readonly watermark: Watermark | CodedError | undefined;
  /** The last archived command when the restore started. */
  readonly end: number;
  /** The last restored command, and its time. */
  readonly reached: number;
  readonly commandMs: number;
  /** The part of the target that the next command would have exceeded. */
  readonly stoppedBy: 'time' | 'sequence' | undefined;
  /** The error of the last damaged object, which explains a failure better than the resulting gap does. */
  readonly damage: CodedError | undefined;
}

/** Why a replay that did not stop at its target is incomplete. The first that applies is thrown. */
const checks = [splitOrderPair, missingCommands, sequenceAfterEnd, unknownEnd];

/** Returns the point in time that the restored state corresponds to. Throws if that state is not the requested one. */
export function restoredTime(replay: Replay): number {
  const { target, reached, commandMs, stoppedBy } = replay;
  if (reached === target.toSequence) return commandMs;
  if (stoppedBy === 'time') return target.toTimeMs ?? commandMs;
  for (const check of checks) {
    const error = check(replay);
    if (error !== undefined) throw error;
  }
  return timeAtEnd(replay);
}

/** After the last archived command, the state is valid until the time up to which the archive is known to be complete. */
function timeAtEnd(replay: Replay): number {
  const { target, contents, snapshot, watermark, commandMs } = replay;
  // Backup format 1 has no watermarks, so fall back on a snapshot's time.
  const mark = watermark === undefined || watermark instanceof Error ? contents.snapshots.at(-1) : watermark;
  const completeMs = Math.max((mark ?? snapshot).timeMs, commandMs);
  if (target.toTimeMs === undefined) return completeMs;
  if (target.toTimeMs > Math.max(completeMs, snapshot.timeMs)) throw outsideBackups(replay);
  return target.toTimeMs;
}

function splitOrderPair({ stoppedBy, reached }: Replay): CodedError | undefined {
  if (stoppedBy !== 'sequence') return undefined;
  const message = `Commands ${reached + 1} and ${reached + 2} are the two orders of one OCO and cannot be separated. Set toSequence to ${reached} or ${reached + 2}.`;
  return new CodedError(errors.backupNone, message);
}

function missingCommands(replay: Replay): CodedError | undefined {
  const { description, contents, reached, damage } = replay;
  if (reached >= replay.end) return undefined;
  if (damage !== undefined) return damage;
  const { snapshots, segments, end } = contents;
  // The recovery target dropped out of the recovery window during the restore.
  if ((snapshots[0]?.sequence ?? 0) > replay.snapshot.sequence) return outsideBackups(replay);
  const next = snapshots.find(({ sequence }) => sequence > reached);
  const resumes = segments.find(({ first }) => first > reached)?.first ?? end + 1;
  const last = Math.min(resumes - 1, next?.sequence ?? end);
  const later = next && `, or choose a target from command ${next.sequence} (${isoOf(next.timeMs)}) on`;
  const message = `Commands ${reached + 1} to ${last} are missing from the backups of ${description}. Set toSequence to at most ${reached}${later ?? ''}. Restorable range: ${describeRange(rangeOf(contents))}.`;
  return new CodedError(errors.backupGap, message);
}

function sequenceAfterEnd(replay: Replay): CodedError | undefined {
  const { toSequence, toTimeMs } = replay.target;
  return toSequence !== undefined && toTimeMs === undefined ? outsideBackups(replay) : undefined;
}

function unknownEnd({ description, watermark, format, reached }: Replay): CodedError | undefined {
  if (watermark instanceof Error) return watermark;
  if (watermark !== undefined || format <= 1) return undefined;
  const message = `The watermark (head-*) of ${description} is missing, so commands after ${reached} may be missing too. Set toSequence to at most ${reached}.`;
  return new CodedError(errors.backupGap, message);
}

export function outsideBackups({ description, target: { toSequence, toTimeMs }, contents }: Request): CodedError {
  const target = toTimeMs === undefined ? `command ${toSequence}` : isoOf(toTimeMs);
  // The operator recognizes the start of the first message, and adds a remedy.
  const message =
    contents.snapshots.length === 0
      ? `There is no snapshot of ${description}, so nothing can be restored.`
      : `The recovery target, ${target}, is outside the backups of ${description}. Choose a target in the restorable range: ${describeRange(rangeOf(contents))}.`;
  return new CodedError(errors.backupNone, message);
}
