import type { Archive } from '../archive.ts';
import { entryOf } from '../ownership/record.ts';
import type { Restored } from '../restore.ts';

/** More commands than a primary can accept in two hours at a million per second. */
const UNARCHIVED_COMMANDS = 10_000_000_000;

/**
 * Prepares `restored` to continue a history whose primary did not stop in an orderly way. That primary may have issued
 * order IDs that never reached the backups, so the sequence numbers skip all that it could have used. Each of
 * the `undone` promotions from that history has used a further range.
 */
export function skipUnarchived(restored: Restored, undone: number): Restored {
  const { exchange, sequence: toSequence = exchange.sequence } = restored;
  const before = exchange.sequence;
  exchange.sequence = skippedSequence(before, undone);
  exchange.skipTrades(exchange.sequence - before);
  exchange.lastRestore = { sequence: exchange.sequence, toSequence };
  return { ...restored, sequence: toSequence };
}

/** Returns the sequence number to which `skipUnarchived` moves an order book at `sequence`. */
export function skippedSequence(sequence: number, undone: number): number {
  return sequence + (1 + undone) * UNARCHIVED_COMMANDS;
}

/** Returns the number of ID ranges after the restored state that undone promotions from `archive` may have used. */
export async function undoneRanges({ exchange }: Restored, archive: Archive, promotions: number): Promise<number> {
  const floor = entryOf(await archive.ownership.read(), archive.path)?.floor ?? 0;
  return Math.max(promotions, Math.ceil((floor - exchange.sequence) / UNARCHIVED_COMMANDS));
}

/**
 * Returns the result of a restore in place, with the skip if the members of `replaced` were lost instead of paused, or
 * if the restore undoes a promotion.
 */
export async function afterReplaced(restored: Restored, replaced: Archive): Promise<Restored> {
  const { stoppedAt, promotions } = await replaced.fence.inspect();
  const hasStopped = stoppedAt === (await replaced.contents()).end;
  if (promotions > 0) return skipUnarchived(restored, await undoneRanges(restored, replaced, promotions));
  return hasStopped ? restored : skipUnarchived(restored, 0);
}
