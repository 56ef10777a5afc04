import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';
import type { ByteWriter } from '../exchange/bytes.ts';
import {
  type Command,
  decidedMs,
  firstExpiryMs,
  RECORDS_HEAD_BYTES,
  sequencesOf,
  writeCommand,
  writeRecords,
} from '../exchange/command.ts';
import type { Exchange, Outcome } from '../exchange/exchange.ts';
import type { CommandLog } from './command-log.ts';
import { Group } from './group.ts';
import { MAX_PAYLOAD_BYTES } from './journal/frame.ts';
import { TradeAllowance } from './trade-allowance.ts';

/**
 * The maximum number of commands in one group commit. A group shares one flush, whose cost is negligible at this size.
 */
export const MAX_GROUP = 4_096;
const MAX_GROUP_BYTES = MAX_PAYLOAD_BYTES / 16;
/**
 * The number of Group objects that are pooled in addition to those being written to the log: one that is collecting
 * commands and one that is being applied.
 */
const KEPT_GROUPS = 2;

export interface SequencerOptions {
  readonly exchange: Exchange;
  readonly log: CommandLog;
  /**
   * The maximum number of commands that may wait for the disk. Further commands are rejected with SLUICE_OVERLOADED.
   */
  readonly maxPending: number;
  /** Rejects every new command for as long as it returns an error. */
  readonly fence?: { rejection(): CodedError | undefined } | undefined;
  /** Called after each group commit with its size, for metrics. */
  readonly onCommit?: (commands: number, bytes: number) => void;
  /** Called when the log has rejected a group. */
  readonly onRejected?: (error: unknown) => void;
  /** Called between groups, when the state reflects the last command of a group. The callback may start a snapshot. */
  readonly onQuiet?: () => void;
  /** Called synchronously by `submit`, and so in the caller's asynchronous context. Returns the command's observer. */
  readonly observe?: (() => CommandObserver | undefined) | undefined;
  /** Called like `observe`, once the command is queued. Returns undefined if the command is not traced. */
  readonly trace?: (() => CommandTrace | undefined) | undefined;
}

/** Follows a queued command through its group commit. No method may throw. */
export interface CommandTrace {
  /** `commands` is the size of the group. */
  enter(stage: 'commit' | 'apply', commands: number): void;
  end(error?: unknown): void;
}

/** Called when a command has been applied, with its first and last sequence number. Must not throw. */
export type CommandObserver = (outcome: Outcome, first: number, last: number) => void;

/**
 * A batch of command records (see record.ts). It uses callbacks to avoid promises and copies in high-throughput
 * protocols.
 */
export interface RecordBatch {
  /** The timestamp of the records, in milliseconds since the Unix epoch. */
  readonly timeMs: number;
  /** Writes the records to `room`. Called before `submitBatch` returns, unless the batch is rejected immediately. */
  write(room: Uint8Array): void;
  /**
   * Called when the records are durable and applied. `results` holds RESULT_BYTES per record, in the same order, and is
   * reused after this method returns. Must not throw.
   */
  applied(results: Uint8Array): void;
  /** Called when the batch was rejected or not acknowledged, with one of the errors of `submit`. Must not throw. */
  rejected(error: unknown): void;
}

/** A command or batch that is waiting for its group to commit. */
interface Entry {
  readonly commands: number;
  /** The time through which orders must be expired before this entry is applied (see `decidedMs`). */
  readonly timeMs: number;
  /** The earliest expiry time of the orders that this entry may place (see `firstExpiryMs`). */
  readonly expiresMs: number;
  readonly write: (writer: ByteWriter) => void;
  readonly apply: (bytes: Uint8Array) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Puts commands in a total order. The sequencer collects incoming commands into a group and proposes it to the log as
 * one batch. It applies the commands and responds only when the batch is durable, so neither readers nor responses are
 * ever ahead of the log. While one group is being written, the previous one is applied and the next one fills. Commits
 * are therefore batched under load, with no added latency when idle.
 *
 * No order trades at or after its expiry time. A command at such a time is preceded by an expiry sweep with that time
 * as its cutoff. Both are in the same group, so they become durable atomically. The sweep is a journaled command, so a
 * replay expires the same orders as the original run. This also holds for journals from older versions, which ran
 * sweeps only on a timer.
 */
export class Sequencer {
  /**
   * Callbacks that run once per group commit, when all of its commands are durable and applied and their effects may be
   * published.
   */
  readonly onApplied = new Set<() => void>();
  private readonly options: SequencerOptions;
  /** The groups that are waiting to be proposed to the log. New commands are added to the last one. */
  private readonly queue: Group[] = [];
  private readonly free: Group[] = [];
  /** All groups that have not been applied yet, including those in `queue`. */
  private readonly inFlight = new Set<Group>();
  /** Has only the groups with a traced command. */
  private readonly traces = new Map<Group, CommandTrace[]>();
  private readonly allowance = new TradeAllowance();
  private pendingCommands = 0;
  /** The number of groups in flight to the log. */
  private proposed = 0;
  /** Whether a proposal is scheduled. Commands from one turn of the event loop are proposed together at its end. */
  private isScheduled = false;
  private stopped = false;
  private onIdle = (): void => undefined;

  constructor(options: SequencerOptions) {
    this.options = options;
  }

  /** The number of commands that are awaiting a response. */
  get pending(): number {
    return this.pendingCommands;
  }

  /** The error that made the log stop accepting commands, or undefined while the log is healthy. */
  get failure(): CodedError | undefined {
    return this.options.log.failure;
  }

  /**
   * Resolves to the command's outcome when the command is durable. Rejects with SLUICE_OVERLOADED, SLUICE_STOPPING or
   * SLUICE_DISK_FULL if the command was not accepted, or with SLUICE_JOURNAL_FAILED if it was not acknowledged but may
   * be present after a restart. The errors of a replicated log, such as SLUICE_NOT_LEADER and SLUICE_OUTCOME_UNKNOWN,
   * are passed through.
   */
  submit(command: Command): Promise<Outcome> {
    const observer = this.options.observe?.();
    return new Promise((resolve, reject) => {
      const group = this.enqueue({
        commands: sequencesOf(command),
        timeMs: decidedMs(command),
        expiresMs: firstExpiryMs(command),
        write: (writer) => writeCommand(writer, command),
        apply: () => resolve(this.apply(command, observer)),
        reject: reject,
      });
      if (group !== undefined) this.startTrace(group);
    });
  }

  /**
   * Submits commands in order, as many at a time as may be pending, so that they share group commits. Rejects like
   * `submit`, in which case some of them may have been applied.
   */
  async submitAll(commands: readonly Command[]): Promise<void> {
    for (let next = 0; next < commands.length;) {
      const room = Math.max(1, Math.min(MAX_GROUP, this.options.maxPending - this.pending));
      await Promise.all(commands.slice(next, next + room).map((command) => this.submit(command)));
      next += room;
    }
  }

  /** Submits `count` command records (1 to 4,096) atomically: either all of them are journaled or none is. */
  submitBatch(count: number, batch: RecordBatch): void {
    if (!Number.isInteger(count) || count < 1 || count > MAX_GROUP) {
      throw new RangeError(`a batch must have 1 to ${MAX_GROUP} records, not ${count}`);
    }
    const { exchange, log } = this.options;
    this.enqueue({
      commands: count,
      timeMs: batch.timeMs,
      expiresMs: Number.POSITIVE_INFINITY,
      write: (writer) => batch.write(writeRecords(writer, count)),
      apply: (bytes) => batch.applied(exchange.applyRecords(bytes.subarray(RECORDS_HEAD_BYTES), log.epoch)),
      reject: (error) => batch.rejected(error),
    });
  }

  /**
   * Returns the number that identifies the account in command records. If it has none, a journaled command assigns one.
   */
  async accountNumber(account: string): Promise<number> {
    const { orders } = this.options.exchange;
    const known = orders.numberOf(account);
    if (known !== 0) return known;
    await this.submit({ kind: 'account', account });
    const given = orders.numberOf(account);
    if (given !== 0) return given;
    throw new CodedError(
      errors.tooManyAccounts,
      'Cannot assign an account number, because the order book has reached its limit of numbered accounts.',
    );
  }

  /** Calls `done` when every command that is pending now has been applied or rejected. */
  afterPending(done: () => void): void {
    const last = [...this.inFlight].at(-1);
    const finish = (): void => queueMicrotask(done);
    if (last === undefined) done();
    else last.add(0, () => undefined, finish, finish);
  }

  /** Rejects new commands, and resolves when all earlier ones have received a response. */
  async stop(): Promise<void> {
    this.stopped = true;
    if (this.pendingCommands === 0) return;
    const idle = Promise.withResolvers<void>();
    this.onIdle = idle.resolve;
    await idle.promise;
  }

  /**
   * Runs the `onApplied` callbacks. It is public because commands from another member are applied without the
   * sequencer.
   */
  announce(): void {
    for (const listener of this.onApplied) listener();
  }

  private apply(command: Command, observer?: CommandObserver): Outcome {
    const { exchange, log } = this.options;
    const outcome = exchange.apply(command, log.epoch, this.allowance.limit);
    this.allowance.charge(outcome);
    observer?.(outcome, exchange.sequence - sequencesOf(command) + 1, exchange.sequence);
    return outcome;
  }

  private startTrace(group: Group): void {
    const trace = this.options.trace?.();
    if (trace !== undefined) this.traces.getOrInsert(group, []).push(trace);
  }

  /** Returns the entry's group, or undefined if the entry was rejected. */
  private enqueue(entry: Entry): Group | undefined {
    const { commands, timeMs, expiresMs, reject } = entry;
    const rejection = this.rejection(commands);
    if (rejection !== undefined) {
      reject(rejection);
      return undefined;
    }
    const group = this.groupWithRoom(commands);
    if (timeMs >= group.dueMs) this.sweep(group, timeMs);
    this.add(group, entry);
    group.expects(expiresMs);
    this.schedule();
    return group;
  }

  /**
   * Adds a command that cancels the orders that have expired by `timeMs`, ahead of the next command. Exceeding
   * MAX_GROUP by one is harmless.
   */
  private sweep(group: Group, timeMs: number): void {
    const command = { kind: 'expire', timeMs } as const;
    this.add(group, {
      commands: 1,
      write: (writer) => writeCommand(writer, command),
      apply: () => this.apply(command),
      // Ignore a rejection of the expiry command, because the client command that follows it reports the same error.
      reject: () => undefined,
    });
    // The remaining orders expire later, but the exact time is unknown until the pending groups are applied.
    group.dueMs = timeMs + 1;
  }

  private add(group: Group, { commands, write, apply, reject }: Omit<Entry, 'timeMs' | 'expiresMs'>): void {
    group.add(commands, write, apply, reject);
    if (group !== this.queue.at(-1)) this.queue.push(group);
    this.inFlight.add(group);
    this.pendingCommands += commands;
  }

  /**
   * Returns a group with room for `commands` more commands: the last one in the queue, or an empty one that `add`
   * enqueues.
   */
  private groupWithRoom(commands: number): Group {
    const last = this.queue.at(-1);
    if (last !== undefined && last.commands + commands <= MAX_GROUP && last.bytes < MAX_GROUP_BYTES) return last;
    const group = this.free.pop() ?? new Group();
    // Each group needs its own sweeps, because an earlier group may still be rejected along with its sweeps.
    group.dueMs = this.options.exchange.orders.nextExpiryMs;
    for (const other of this.inFlight) group.dueMs = Math.min(group.dueMs, other.firstExpiryMs);
    return group;
  }

  private rejection(commands: number): CodedError | undefined {
    if (this.failure !== undefined) return this.failure;
    const fenced = this.options.fence?.rejection();
    if (fenced !== undefined) return fenced;
    if (this.stopped) {
      const message = 'The order was rejected because the order book is shutting down. Retry after it has restarted.';
      return new CodedError(errors.stopping, message);
    }
    if (this.pending + commands <= this.options.maxPending) return undefined;
    const message = `The order was rejected because ${this.pending} commands are already waiting to be written to disk. Retry in a second.`;
    return new CodedError(errors.overloaded, message);
  }

  /** Schedules a proposal, so that all commands that arrive in the same turn of the event loop are batched together. */
  private schedule(): void {
    if (this.isScheduled || this.proposed >= this.options.log.depth) return;
    this.isScheduled = true;
    setImmediate(() => {
      this.isScheduled = false;
      this.propose();
    });
  }

  private propose(): void {
    const { log } = this.options;
    while (this.proposed < log.depth) {
      const group = this.queue.shift();
      if (group === undefined) return;
      for (const trace of this.traces.get(group) ?? []) trace.enter('commit', group.commands);
      this.proposed++;
      log.propose({
        count: group.commands,
        payload: group.payload,
        committed: () => {
          this.proposed--;
          // Propose the next group before applying this one, to keep the log busy.
          this.propose();
          this.applyGroup(group);
        },
        rejected: (error) => {
          this.proposed--;
          this.reject(group, error);
          this.propose();
        },
      });
    }
  }

  private applyGroup(group: Group): void {
    const { commands, bytes } = group;
    for (const trace of this.traces.get(group) ?? []) trace.enter('apply', commands);
    group.applyAll();
    this.release(group);
    // Run the `onApplied` callbacks only after the group is released, because those waiting for capacity check
    // `pending`.
    this.announce();
    this.options.onCommit?.(commands, bytes);
    this.options.onQuiet?.();
  }

  private reject(group: Group, error: unknown): void {
    this.options.onRejected?.(error);
    group.rejectAll(error);
    this.release(group, error);
    if (this.failure === undefined) return;
    for (const waiting of this.queue.splice(0)) {
      waiting.rejectAll(this.failure);
      this.release(waiting, this.failure);
    }
  }

  private release(group: Group, error?: unknown): void {
    for (const trace of this.traces.get(group) ?? []) trace.end(error);
    this.traces.delete(group);
    this.pendingCommands -= group.commands;
    this.inFlight.delete(group);
    group.clear();
    // Limit the pool so that the groups allocated during a burst are not retained forever.
    if (this.free.length < this.options.log.depth + KEPT_GROUPS) this.free.push(group);
    if (this.pendingCommands === 0) this.onIdle();
  }
}
