import { type Clock, pause } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { CreateListeners, Exchange } from '../../exchange/exchange.ts';
import type { BookStore, MemberStatus, StoreEvents } from '../book-store.ts';
import type { DataDirectory } from '../data-directory.ts';
import type { Frame } from '../journal/frame.ts';
import { applyFrame } from '../replay.ts';
import type { Memory } from '../snapshot-memory.ts';
import { SnapshotWriter } from '../snapshot-writer.ts';
import { BookCopy } from './book-copy.ts';
import { Fingerprints } from './fingerprint.ts';
import { importState } from './import-state.ts';
import type { Connect } from './protocol.ts';
import { type Replica, ReplicatedLog } from './replicated-log.ts';
import { SnapshotPace } from './snapshot-pace.ts';

export interface ReplicatedStoreOptions {
  readonly clock: Clock;
  readonly log: Logger;
  /** The socket path of this member's Raft sidecar. */
  readonly socket: string;
  /** The directory for persistent data that is derived from the replicated log, such as the outbox of trades. */
  readonly directory: DataDirectory;
  /** The number of commands after which a snapshot is due. */
  readonly snapshotEvery: number;
  /** Creates the listeners, which receive every command after the snapshot that the state was loaded from. */
  readonly listeners: CreateListeners;
  /**
   * Awaited before a snapshot is written, because data derived from the commands in the snapshot must be on disk first.
   */
  readonly beforeSnapshot: () => Promise<void>;
  /** Called at startup without waiting for the member to catch up, because it may first have to join the Raft group. */
  readonly onStart: (store: ReplicatedStore) => void;
  /** The state from when the order book had a single member. It is imported if the replicated log is empty. */
  readonly former: Exchange | undefined;
  readonly memory?: (() => Memory) | undefined;
  /** Connects to the sidecar. By default, it uses the Unix socket. */
  readonly connect?: Connect;
}

const RETRY_MS = 250;

/**
 * The store of one member of a replicated order book. It applies, in log order, the commands that a majority has on
 * disk.
 */
export class ReplicatedStore implements BookStore, Replica {
  readonly log: ReplicatedLog;
  private readonly options: ReplicatedStoreOptions;
  /** The state hashes that members compare to detect divergence. */
  readonly fingerprints = new Fingerprints();
  private readonly copy = new BookCopy();
  isOpen = false;
  isAdmitting = false;
  private events: StoreEvents | undefined;
  private readonly pace: SnapshotPace;
  private readonly writer: SnapshotWriter;
  private isSaving = false;
  private snapshotFailures = 0;
  /**
   * The time at which the last snapshot succeeded or failed. It is initialized to the start time, because both a
   * starting member and the other members are already busy during startup.
   */
  private savedAtMs: number;
  /** The number of times that this member has become the leader. */
  private leaderships = 0;
  private isInitializing = false;

  private constructor(options: ReplicatedStoreOptions) {
    this.options = options;
    this.pace = new SnapshotPace(options.snapshotEvery);
    this.writer = new SnapshotWriter(options.clock, options.memory);
    this.savedAtMs = options.clock.monotonic();
    this.attachListeners();
    const { clock, log, socket: path, connect } = options;
    this.log = new ReplicatedLog({ clock, log, path, replica: this, ...(connect && { connect }) });
  }

  /** Resolves when the member has caught up with the other members. There is no timeout. */
  static async start(options: ReplicatedStoreOptions): Promise<ReplicatedStore> {
    const store = new ReplicatedStore(options);
    options.onStart(store);
    await store.log.caughtUp();
    if (options.former !== undefined && store.log.lastSequence === 0) {
      await importState(options.socket, options.former, store.copy.prepareImport(options.former));
      await store.log.caughtUp();
    }
    store.isOpen = true;
    const { member, role, lastSequence } = store.log;
    options.log.info({ member, role, sequence: lastSequence }, 'caught up with the other members');
    return store;
  }

  get exchange(): Exchange {
    return this.copy.exchange;
  }

  get member(): MemberStatus {
    const { member: id = '', isLeading: leads, isConnected, role, others, lastStatus } = this.log;
    const roundTripMs = (lastStatus?.roundTripMicros ?? 0) / 1_000;
    return { id, leads, leader: isConnected ? role.leader : '', others, isConnected, roundTripMs };
  }

  followerLags(): ReadonlyMap<string, number> {
    const members = (this.log.isLeading && this.log.lastStatus?.members) || [];
    return new Map(members.flatMap(({ member, lag }) => (lag === undefined ? [] : [[member, lag]])));
  }

  async admit(check: () => Promise<void>): Promise<void> {
    this.isAdmitting = true;
    await check();
    // A snapshot may be arriving.
    await this.log.caughtUp();
    this.isAdmitting = false;
  }

  async rewrite(change: (exchange: Exchange) => void): Promise<void> {
    const { clock, log, socket } = this.options;
    const { exchange } = this;
    change(exchange);
    const state = this.copy.prepareImport(exchange);
    for (;;) {
      try {
        return await importState(socket, exchange, state);
      } catch (error) {
        // Raft refuses an import during a change of the membership.
        if (!this.log.isLeading) throw error;
        log.warn({ err: error }, 'cannot replace the replicated log; retrying');
        await pause(clock, RETRY_MS);
      }
    }
  }

  async open(events: StoreEvents): Promise<void> {
    this.events = events;
    if (this.log.isLeading) this.lead();
    else events.follow();
  }

  snapshotIfDue(): void {
    const { sequence, tally } = this.exchange;
    const { clock, log } = this.options;
    const { member = '', others } = this.log;
    const turn = { nowMs: clock.now(), sinceSnapshotMs: clock.monotonic() - this.savedAtMs, member, others };
    if (this.isSaving || !this.pace.isDue(sequence, tally.trades, turn)) return;
    this.pace.requested(sequence, tally.trades);
    this.isSaving = true;
    this.writer
      .prepare(this.exchange, () => this.log.ask({ do: 'snapshot' }))
      .then(
        () => {
          if (this.snapshotFailures > 0) log.info({ recovered: 'snapshot' }, 'the Raft sidecar took a snapshot again');
          this.snapshotFailures = 0;
        },
        (error: unknown) => {
          // A single failure is expected during a membership change or a restart of the sidecar.
          const failing = ++this.snapshotFailures > 1 ? 'snapshot' : undefined;
          log.warn({ err: error, failing }, 'the Raft sidecar failed to take a snapshot');
        },
      )
      .finally(() => {
        this.isSaving = false;
        this.savedAtMs = clock.monotonic();
      });
  }

  async handOver(): Promise<void> {
    if (!this.log.isLeading) return;
    // If no member can take over, for example after scaling down to one member, shut down without a transfer.
    await this.log
      .ask({ do: 'transfer', member: '' })
      .catch((error: unknown) =>
        this.options.log.info({ err: error }, 'could not transfer leadership before shutting down'),
      );
  }

  async close(): Promise<void> {
    await this.log.close();
    this.options.directory.release();
  }

  apply(frame: Frame): void {
    applyFrame(this.exchange, frame);
    this.events?.applied();
  }

  applied(entry: number): void {
    this.fingerprints.applied(entry, this.exchange);
    this.pace.applied(entry);
    this.snapshotIfDue();
  }

  restore(content: Buffer): void {
    this.copy.restore(content);
    this.pace.restored(this.exchange.sequence);
    this.attachListeners();
  }

  snapshot(send: (content: Uint8Array) => Promise<void>): Promise<void> {
    const { beforeSnapshot, log } = this.options;
    return this.writer.write(this.exchange, async (content) => {
      await beforeSnapshot();
      await send(content);
      log.info({ bytes: content.length }, 'snapshot written');
    });
  }

  lead(): void {
    this.leaderships++;
    if (!this.isInitializing) void this.initializeLeader();
  }

  /**
   * Runs the leader's initialization and retries until it succeeds, because the replicated log may reject it while this
   * member remains the leader.
   */
  private async initializeLeader(): Promise<void> {
    const { clock, log } = this.options;
    this.isInitializing = true;
    let last = '';
    for (let done = 0; done !== this.leaderships && this.log.isLeading;) {
      const leadership = this.leaderships;
      try {
        const since = clock.monotonic();
        await this.events?.lead();
        done = leadership;
        const beganMs = Math.round(clock.monotonic() - since);
        log.info(
          { term: this.log.role.term, sequence: this.log.lastSequence, beganMs },
          'became the leader of the order book',
        );
      } catch (error) {
        const { message } = error as Error;
        if (message !== last)
          log.warn(
            { err: error, failing: 'configuration' },
            "the new leader could not apply the order book's configuration; retrying",
          );
        last = message;
        await pause(clock, RETRY_MS);
      }
    }
    if (last !== '') log.info({ recovered: 'configuration' }, 'stopped retrying the configuration');
    this.isInitializing = false;
  }

  follow(): void {
    this.events?.follow();
  }

  private attachListeners(): void {
    const { exchange } = this;
    exchange.onProgress = () => this.log.reportProgress();
    exchange.listeners.push(...this.options.listeners(exchange));
  }
}
