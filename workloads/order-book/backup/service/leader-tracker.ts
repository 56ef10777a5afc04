import type { Clock } from '@sluice/runtime/clock';

/** What the leader wrote into its Lease. */
export interface LeaderReport {
  /** The sequence number of the last command that the leader had applied. */
  readonly sequence: number;
  /** When the leader renewed the Lease, by its own clock. Undefined if no leader has reported yet. */
  readonly renewedMs: number | undefined;
}

/**
 * The number of Lease renewals to wait for until the leader's report is known to be newer than a given read. The first
 * renewal that appears after the read may have been prepared before it, but the second cannot have been.
 */
const RENEWALS_FOR_FRESHNESS = 2;
/**
 * The order book is considered rolled back if its leader keeps reporting, for this long, a sequence number below that
 * of the last archived command.
 */
const ROLLBACK_MS = 20_000;
const MAX_SAMPLES = 256;

/**
 * Tracks the leader's Lease reports to measure backup lag, detect rollbacks and decide which snapshot requests can be
 * fulfilled. It is independent of the loops that write backups.
 */
export class LeaderTracker {
  /** The latest sequence number that the leader reported. */
  sequence = 0;
  private readonly clock: Clock;
  private renewedMs: number | undefined;
  private renewals = 0;
  /** The sequence numbers that have not been archived yet, each with the time at which it was first seen. */
  private readonly unarchived: { sequence: number; readonly seenMs: number }[] = [];
  private shortfall: { readonly archived: number; readonly sinceMs: number; readonly renewals: number } | undefined;
  /**
   * The snapshot requests by UID. Each has the number of Lease renewals at the time it was first read and, once known,
   * the sequence number that its snapshot must include.
   */
  private readonly requests = new Map<string, { readonly renewals: number; sequence?: number }>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /**
   * Records the leader's report and the current snapshot requests. The caller must read `requests` before the report.
   */
  observe({ sequence, renewedMs }: LeaderReport, requests: readonly string[]): void {
    if (renewedMs !== this.renewedMs) this.renewals++;
    this.renewedMs = renewedMs;
    this.sequence = sequence;
    this.noteSequence(sequence);
    for (const uid of this.requests.keys()) if (!requests.includes(uid)) this.requests.delete(uid);
    for (const uid of requests) {
      const request = this.requests.get(uid) ?? { renewals: this.renewals };
      if (this.renewals - request.renewals >= RENEWALS_FOR_FRESHNESS) request.sequence ??= sequence;
      this.requests.set(uid, request);
    }
  }

  /** Records that the order book has applied the commands through `sequence`. */
  noteSequence(sequence: number): void {
    const last = this.unarchived.at(-1);
    if (last !== undefined && sequence <= last.sequence) return;
    if (last !== undefined && this.unarchived.length === MAX_SAMPLES) last.sequence = sequence;
    else this.unarchived.push({ sequence, seenMs: this.clock.monotonic() });
  }

  /** Returns the oldest known sequence number after `archived`, and how long it has been waiting to be archived. */
  lag(archived: number): { readonly sequence: number; readonly ms: number } {
    while (this.unarchived[0] !== undefined && this.unarchived[0].sequence <= archived) this.unarchived.shift();
    const [oldest] = this.unarchived;
    return { sequence: oldest?.sequence ?? archived, ms: oldest ? this.clock.monotonic() - oldest.seenMs : 0 };
  }

  /** Returns the UIDs of the snapshot requests that a snapshot at `sequence` would fulfill. */
  fulfillable(sequence: number): string[] {
    return [...this.requests].flatMap(([uid, request]) =>
      (request.sequence ?? sequence + 1) <= sequence ? [uid] : [],
    );
  }

  /**
   * Whether the order book was rolled back: its leader keeps renewing its Lease with a sequence number below
   * `archived`, that of the last archived command. Call it after each `observe`.
   */
  isRolledBack(archived: number): boolean {
    const { renewals, sequence } = this;
    if (this.shortfall !== undefined && sequence >= this.shortfall.archived) this.shortfall = undefined;
    if (sequence >= archived) return false;
    this.shortfall ??= { archived, sinceMs: this.clock.monotonic(), renewals };
    const isFresh = renewals - this.shortfall.renewals > RENEWALS_FOR_FRESHNESS;
    return isFresh && this.clock.monotonic() - this.shortfall.sinceMs >= ROLLBACK_MS;
  }
}
