import type { Logger } from '@sluice/runtime/telemetry';
import { type BookPosition, bookPositionOf, writeHandover } from '../../publishing/handover-record.ts';
import type { Archive } from '../archive.ts';
import { previousTimeline } from '../histories.ts';
import { type Restored, restore } from '../restore.ts';

export interface RecordHandoverOptions {
  readonly log: Logger;
  /** The history to which this order book backs up after its promotion. */
  readonly own: Archive;
  /** The data directory that the promotion creates. */
  readonly directory: string;
}

/**
 * Resolves to the result of `untilPromoted`. If this standby is a demoted primary, it also records where it stopped and
 * where it takes over, so that its streams can continue; see publishing/publisher.ts. Unreadable backups of the demoted
 * book never prevent a promotion.
 */
export async function recordHandover(
  { log, own, directory }: RecordHandoverOptions,
  untilPromoted: () => Promise<Restored>,
): Promise<Restored> {
  // The first attempt precedes the promotion, so that it neither delays it nor holds two order books in memory.
  const firstAttempt = await demotionOf(own).catch(() => 'failed' as const);
  const restored = await untilPromoted();
  let demoted: BookPosition | undefined;
  try {
    demoted = firstAttempt === 'failed' ? await demotionOf(own) : firstAttempt;
  } catch (error) {
    log.warn({ err: error }, 'cannot read the backups from before the demotion; publishing may stop with a gap');
  }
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
