import type { Archive } from '../archive.ts';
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
  exchange.sequence += (1 + undone) * UNARCHIVED_COMMANDS;
  exchange.lastRestore = { sequence: exchange.sequence, toSequence };
  return { ...restored, sequence: toSequence };
}

/**
 * Returns the result of a restore in place, with the skip if the members of `replaced` were lost instead of paused, or
 * if the restore undoes a promotion.
 */
export async function afterReplaced(restored: Restored, replaced: Archive): Promise<Restored> {
  const { hasStopped } = await replaced.fence.notes.read((await replaced.contents()).end);
  const undone = await replaced.fence.notes.promotions();
  return hasStopped && undone === 0 ? restored : skipUnarchived(restored, undone);
}
