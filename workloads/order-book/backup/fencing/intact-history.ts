import type { FenceCheck } from '@sluice/contract';
import { isClaimed } from '../ownership/record.ts';
import type { Inspected } from './inspect-lineage.ts';

/** What an order book knows about itself without the backup target. */
export interface OwnHistory {
  readonly path: string;
  /** The history that the data belonged to before. */
  readonly predecessor: string | undefined;
  readonly lastCheck: FenceCheck | undefined;
}

/** Whether the target still has something of `histories` that it would have lost together with a fence. */
export async function isAnyIntact(histories: readonly Inspected[], own: OwnHistory): Promise<boolean> {
  for (const history of histories) if (await isIntact(history, own)) return true;
  return false;
}

async function isIntact(
  { archive, entry, hasStandby }: Inspected,
  { path, predecessor, lastCheck }: OwnHistory,
): Promise<boolean> {
  // This process may have claimed its history as a first start, before the members reported the earlier one.
  const isPremature = archive.path === path && predecessor !== undefined && entry?.predecessor === undefined;
  const isRecorded = entry !== undefined && !isPremature;
  if (isRecorded && isClaimed(entry)) return true;
  if (!isRecorded && !hasStandby) return false;
  // A standby recreates its probe and its entry after a loss. They are evidence only beside the writer's claim note, or
  // if the writer has never claimed the history.
  const note = await archive.fence.notes.claim();
  const wasClaimed = lastCheck?.folders.at(-1) === archive.path && lastCheck.writer?.isClaimed === true;
  return note === 'claimed' || (note === undefined && !wasClaimed);
}
