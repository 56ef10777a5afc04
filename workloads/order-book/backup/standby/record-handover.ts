import type { Logger } from '@sluice/runtime/telemetry';
import { type BookPosition, bookPositionOf, writeHandover } from '../../publishing/handover-record.ts';
import type { Archive } from '../archive.ts';
import { previousTimeline } from '../histories.ts';
import { type Restored, restore } from '../restore.ts';

/**
 * Resolves to the result of `promote`. If the standby is a demoted primary, whose next history is `own`, it also records
 * in `directory` where it stopped and where it takes over, so that its streams can continue; see
 * publishing/publisher.ts. Unreadable backups of the demoted book never prevent a promotion.
 */
export async function recordHandover(own: Archive, directory: string, log: Logger, promote: () => Promise<Restored>) {
  // The first attempt precedes the promotion, so that it neither delays it nor holds two order books in memory.
  const firstAttempt = demotionOf(own);
  await Promise.allSettled([firstAttempt]);
  const restored = await promote();
  const warning = 'cannot read the backups from before the demotion; publishing may stop with a gap';
  const demoted = await firstAttempt.catch(() => demotionOf(own)).catch((err) => void log.warn({ err }, warning));
  await writeHandover(directory, demoted && { demoted, promoted: bookPositionOf(restored.exchange) });
  return restored;
}

/** Returns the end of the timeline before `own`, if a standby took over all of its commands. */
async function demotionOf(own: Archive): Promise<BookPosition | undefined> {
  const uid = previousTimeline(own.history, await own.siblings());
  if (uid === undefined) return undefined;
  const former = own.sibling(uid);
  const { successor } = await former.fence.inspect();
  if (successor === undefined) return undefined;
  const end = bookPositionOf((await restore(former)).exchange);
  return end.sequence === successor.sequence ? end : undefined;
}
