import type { RestorableRange } from '@sluice/contract';
import { type Contents, reachOf } from './contents.ts';

export const isoOf = (timeMs: number): string => new Date(timeMs).toISOString();

/**
 * Returns the range of commands and times that can be restored from a backup history, based only on its object names.
 * Returns undefined if the history has no snapshot.
 */
export function rangeOf(contents: Contents): RestorableRange | undefined {
  const { snapshots, watermarks, end } = contents;
  const [oldest] = snapshots;
  if (oldest === undefined) return undefined;
  let reach = reachOf(contents, oldest);
  let gaps = 0;
  for (const snapshot of snapshots) {
    if (snapshot.sequence <= reach) continue;
    gaps++;
    reach = reachOf(contents, snapshot);
  }
  const watermark = reach < end ? undefined : watermarks.at(-1);
  return {
    fromSequence: oldest.sequence,
    fromTime: isoOf(oldest.timeMs),
    toSequence: reach,
    toTime: isoOf(Math.max(oldest.timeMs, (watermark ?? snapshots.at(-1) ?? oldest).timeMs)),
    gaps: gaps + (reach < end ? 1 : 0),
  };
}

/** Whether a range has lost something that retention, which keeps a snapshot from before `oldestMs`, did not delete. */
export function hasShrunk(
  before: RestorableRange | undefined,
  after: RestorableRange | undefined,
  oldestMs: number,
): boolean {
  if (before === undefined || after === undefined) return before !== undefined;
  return Date.parse(after.fromTime) > Math.max(Date.parse(before.fromTime), oldestMs);
}

/**
 * Formats a restorable range for a message, such as `commands 3 to 9, 2026-01-01T00:00:00.000Z to
 * 2026-01-02T00:00:00.000Z`.
 */
export function describeRange(range: RestorableRange | undefined): string {
  if (range === undefined) return 'no snapshot';
  const { fromSequence, toSequence, fromTime, toTime, gaps } = range;
  const missing = gaps === 0 ? '' : `, with ${gaps} ${gaps === 1 ? 'gap' : 'gaps'}`;
  return `commands ${fromSequence} to ${toSequence}, ${fromTime} to ${toTime}${missing}`;
}
