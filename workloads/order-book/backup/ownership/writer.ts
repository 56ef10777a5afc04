import type { Clock } from '@sluice/runtime/clock';
import type { Archive } from '../archive.ts';
import { acknowledgeStandbys, claim, forgetStandbys, type OwnershipRecord } from './record.ts';

/** Expiration rules count in days. */
const RENEW_MS = 6 * 3_600_000;

export interface WriterState {
  /** The history that the data belonged to before the current one. */
  readonly predecessor: string | undefined;
  /** Whether the record has lacked the current history, whose notes must then be written again too. */
  readonly wasMissing: boolean;
  /** Whether the target shows that a standby follows the current history. */
  readonly isFollowed: boolean;
  /** Whether a member's volume records a standby, so that it would not start again without a check. */
  readonly knowsStandby: boolean;
}

/** Keeps the ownership record current for the history that this order book writes. */
export class RecordWriter {
  private readonly archive: Archive;
  private readonly clock: Clock;
  private renewedMs = Number.NEGATIVE_INFINITY;

  constructor(archive: Archive, clock: Clock) {
    this.archive = archive;
    this.clock = clock;
  }

  async maintain({ predecessor, wasMissing, isFollowed, knowsStandby }: WriterState): Promise<void> {
    const { archive, clock } = this;
    const { path, ownership } = archive;
    await ownership.update((record): OwnershipRecord => {
      const claimed = claim(record, path, predecessor);
      if (!isFollowed) return forgetStandbys(claimed, path);
      return knowsStandby ? acknowledgeStandbys(claimed, path) : claimed;
    });
    if (!wasMissing && clock.monotonic() - this.renewedMs < RENEW_MS) return;
    await archive.fence.notes.recordClaim();
    // After a promotion from another namespace or name, that name's record is what stops the former primary.
    const { histories } = await ownership.read();
    const stores = [path, ...histories.flatMap((entry) => entry.predecessor ?? [])].map(
      (one) => archive.other(one).ownership,
    );
    for (const store of new Map(stores.map((one) => [one.directory, one])).values()) await store.renew();
    this.renewedMs = clock.monotonic();
  }
}
