import { SNAPSHOT_PAUSE_MS, SNAPSHOTS_BEHIND } from '../snapshot-writer.ts';

/**
 * The approximate maximum number of log entries to replay at startup. Each entry takes about 50 µs however few commands
 * it holds, so a day of orders that arrive one at a time would take minutes to replay.
 */
export const SNAPSHOT_ENTRIES = 50_000;

/** The time and this member's place among the members, which decide whose turn it is to write a snapshot. */
export interface Turn {
  /** The wall clock. If those of the members differ, their turns overlap, which only costs latency. */
  readonly nowMs: number;
  readonly sinceSnapshotMs: number;
  readonly member: string;
  readonly others: readonly string[];
}

/**
 * Decides when enough has been applied since the last snapshot for another one to be due. Members take turns. If they
 * all wrote one at the same time, no majority would have CPU and disk capacity left for orders.
 */
export class SnapshotPace {
  private readonly commands: number;
  private sequence = 0;
  private entry: number | undefined;
  private latest = 0;
  private trades = 0;
  private isFirst = true;

  /** A snapshot is due after `commands` commands, however few entries hold them. */
  constructor(commands: number) {
    this.commands = commands;
  }

  /** Records that the log entry with index `entry` was applied. */
  applied(entry: number): void {
    this.entry ??= entry - 1;
    this.latest = entry;
  }

  /**
   * Returns whether a snapshot is due. `sequence` is the sequence number of the last command, and `trades` the number of
   * trades since the last restore. Trades matter because, with icebergs, a few commands can take as long to replay as
   * millions of ordinary ones.
   */
  isDue(sequence: number, trades: number, { nowMs, sinceSnapshotMs, member, others }: Turn): boolean {
    const work = Math.max(sequence - this.sequence, trades - this.trades);
    const intervals = work / this.commands + (this.latest - (this.entry ?? this.latest)) / SNAPSHOT_ENTRIES;
    if (intervals < 1) return false;
    const members = others.length + 1;
    const rank = others.filter((other) => other < member).length;
    // A very busy member cannot wait for its turn. Shortening the first backlog keeps the members apart from then on.
    const maxIntervals = this.isFirst ? (SNAPSHOTS_BEHIND * (members - rank)) / members : SNAPSHOTS_BEHIND;
    if (intervals >= maxIntervals) return true;
    const isOwnTurn = Math.floor((nowMs * members) / SNAPSHOT_PAUSE_MS) % members === rank;
    return isOwnTurn && sinceSnapshotMs >= SNAPSHOT_PAUSE_MS;
  }

  /**
   * Records that a snapshot was requested, regardless of its outcome, so that a failure is not retried after every
   * group.
   */
  requested(sequence: number, trades: number): void {
    this.trades = trades;
    this.sequence = sequence;
    this.entry = this.latest;
    this.isFirst = false;
  }

  /** Records that the state was restored from a snapshot. The next applied entry is the first after that snapshot. */
  restored(sequence: number): void {
    this.sequence = sequence;
    this.entry = undefined;
    this.trades = 0;
    this.isFirst = true;
  }
}
