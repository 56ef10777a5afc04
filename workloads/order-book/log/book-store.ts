import type { Exchange } from '../exchange/exchange.ts';
import type { CommandLog } from './command-log.ts';

/** The callbacks through which a store notifies the service. */
export interface StoreEvents {
  /** Called when this process has become the leader and has applied all previously committed commands. */
  lead(): Promise<void>;
  /** Called when another member is, or may be, the leader. */
  follow(): void;
  /** Called after commands proposed by another member have been applied. */
  applied(): void;
}

/** The status of one member of a replicated order book. */
export interface MemberStatus {
  /** The member's ID: its pod name plus a random identifier generated for its volume. */
  readonly id: string;
  readonly leads: boolean;
  /** The leader's ID, or an empty string while no leader is known. */
  readonly leader: string;
  /** The last known IDs of all other members. */
  readonly others: readonly string[];
  /** Whether the Raft sidecar is connected and can report the leader. If not, any other member may be the leader. */
  readonly isConnected: boolean;
  /** The round-trip time to the farthest member. Default: 0. */
  readonly roundTripMs?: number;
}

/** The state of an order book, and the command log from which it is derived. */
export interface BookStore {
  readonly exchange: Exchange;
  readonly log: CommandLog;
  /** This member's status. Absent if the book is not replicated. */
  readonly member?: MemberStatus;
  /** On the leader of a replicated book: the number of committed log entries that each follower lacks, by member ID. */
  followerLags?(): ReadonlyMap<string, number>;
  /**
   * Runs the checks that precede the first use of `exchange`. Until they end, another member's snapshot may replace it.
   * Absent if the book is not replicated.
   */
  admit?(check: () => Promise<void>): Promise<void>;
  /** During `admit`, lets the leader change the state and replace the replicated log with the result. */
  rewrite?(change: (exchange: Exchange) => void): Promise<void>;
  /** Starts a background snapshot if one is due. Called when the exchange has just applied a complete group commit. */
  snapshotIfDue(): void;
  /**
   * Marks the state as visible to clients, and starts reporting leadership to `events`. If the book is not replicated,
   * rejects when `events.lead` rejects.
   */
  open(events: StoreEvents): Promise<void>;
  /**
   * Transfers leadership, if this member is the leader and another is available. Absent if the book is not replicated.
   */
  handOver?(): Promise<void>;
  /**
   * Rejects with SLUICE_DIRECTORY_LOST if the journal or its directory was deleted, moved or replaced. Absent if the book
   * is replicated.
   */
  verifyFiles?(): Promise<void>;
  close(): Promise<void>;
}
