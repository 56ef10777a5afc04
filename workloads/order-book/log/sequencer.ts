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
import { RECORD_BYTES } from '../exchange/record.ts';
import type { CommandLog } from './command-log.ts';
import { Group } from './group.ts';
import { MAX_PAYLOAD_BYTES } from './journal/frame.ts';

/** Commands in one group commit; a waiting crowd is worth one flush, and a crowd of this size hides its cost. */
export const MAX_GROUP = 4_096;
const MAX_GROUP_BYTES = MAX_PAYLOAD_BYTES / 16;
/** Besides those that the log has: one gathers, one is applied. */
const KEPT_GROUPS = 2;

export interface SequencerOptions {
  readonly exchange: Exchange;
  readonly log: CommandLog;
  /** Commands that may wait for the disk; one more is rejected with SLUICE_OVERLOADED. */
  readonly maxPending: number;
  /** Called after each group commit with its size, for metrics. */
  readonly onCommit?: (commands: number, bytes: number) => void;
  /** Called between two groups: the state is that after the last command of one. It may start a snapshot. */
  readonly onQuiet?: () => void;
}

/** Command records (record.ts) of an owner who is called back: without a promise or a copy, for protocols of a high rate. */
export interface RecordBatch {
  /** The time that the records carry, in milliseconds since the epoch. */
  readonly timeMs: number;
  /** Writes the records to `room`. Called before `submitBatch` returns, unless they are rejected at once. */
  write(room: Uint8Array): void;
  /** They are durable and applied. `results` has RESULT_BYTES each in the same order, and is used again when this returns. Must not throw. */
  applied(results: Uint8Array): void;
  /** None of them was taken, or acknowledged: the error of `submit`. Must not throw. */
  rejected(error: unknown): void;
}

/** What waits for its group. */
interface Entry {
  readonly commands: number;
  /** See `decidedMs`. */
  readonly timeMs: number;
  /** See `firstExpiryMs`. */
  readonly expiresMs: number;
  readonly write: (writer: ByteWriter) => void;
  readonly apply: (bytes: Uint8Array) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Puts commands in one order: takes what has arrived, gives it to the log as one batch, and only when that is durable applies it and
 * answers. So nothing that a reader can see, and no answer, is ahead of the log. While one group is at the disk, the one before
 * it is applied and the next one gathers: the commit groups itself under load and adds no wait without.
 *
 * No order trades at its expiry or later: before a command of such a time goes a sweep with that time as its cut-off, in the same group,
 * so that the disk takes both or none. The sweep is a command in the journal: a replay expires what the first run expired, also of a
 * journal from before, where sweeps came by the clock only.
 */
export class Sequencer {
  /** Called once per group commit, when all its commands are on disk and applied: what they did may be shown now. */
  readonly onApplied = new Set<() => void>();
  private readonly options: SequencerOptions;
  /** Groups that wait for the disk; the last one gathers. */
  private readonly queue: Group[] = [];
  private readonly free: Group[] = [];
  /** Groups that are not applied yet, those of the queue too. */
  private readonly underWay = new Set<Group>();
  private unanswered = 0;
  /** Groups that the log has. */
  private proposed = 0;
  /** Commands of this turn of the event loop go to the log together, at its end. */
  private isScheduled = false;
  private stopped = false;
  private onIdle = (): void => undefined;

  constructor(options: SequencerOptions) {
    this.options = options;
  }

  /** Commands that have not been answered. */
  get pending(): number {
    return this.unanswered;
  }

  /** Why nothing is accepted any more; undefined while the log works. */
  get failure(): CodedError | undefined {
    return this.options.log.failure;
  }

  /**
   * Resolves to what the command came to, when it is durable. Rejects with SLUICE_OVERLOADED, SLUICE_STOPPING,
   * SLUICE_DISK_FULL (not taken) or SLUICE_JOURNAL_FAILED (not acknowledged; after a restart it may turn out to be there).
   */
  submit(command: Command): Promise<Outcome> {
    return new Promise((resolve, reject) => {
      this.enqueue({
        commands: sequencesOf(command),
        timeMs: decidedMs(command),
        expiresMs: firstExpiryMs(command),
        write: (writer) => writeCommand(writer, command),
        apply: () => resolve(this.apply(command)),
        reject: reject,
      });
    });
  }

  /** Takes `count` command records, 1 to 4,096, as one unit: all are journaled, or none. */
  submitBatch(count: number, batch: RecordBatch): void {
    if (!Number.isInteger(count) || count < 1 || count > MAX_GROUP) {
      throw new RangeError(`${count} is not 1 to ${MAX_GROUP} records`);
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

  /** As `submitBatch`, with copies. Resolves to the results of the records, RESULT_BYTES each, and rejects as `submit` does. */
  async submitRecords(records: Uint8Array, timeMs: number): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      this.submitBatch(records.length / RECORD_BYTES, {
        timeMs,
        write: (room) => room.set(records),
        applied: (results) => resolve(results.slice()),
        rejected: reject,
      });
    });
  }

  /** The number of the account for command records: given in the journal when it has none. */
  async accountNumber(account: string): Promise<number> {
    const { orders } = this.options.exchange;
    const known = orders.numberOf(account);
    if (known !== 0) return known;
    await this.submit({ kind: 'account', account });
    const given = orders.numberOf(account);
    if (given !== 0) return given;
    throw new CodedError(errors.tooManyAccounts, 'The book has given all numbers that it has for accounts.');
  }

  /** Rejects new commands and resolves when all earlier ones are answered. */
  async stop(): Promise<void> {
    this.stopped = true;
    if (this.unanswered === 0) return;
    const idle = Promise.withResolvers<void>();
    this.onIdle = idle.resolve;
    await idle.promise;
  }

  /** Calls the listeners: commands were applied. Those of another member are applied without the sequencer. */
  announce(): void {
    for (const listener of this.onApplied) listener();
  }

  private apply(command: Command): Outcome {
    return this.options.exchange.apply(command, this.options.log.epoch);
  }

  private enqueue(entry: Entry): void {
    const { commands, timeMs, expiresMs, reject } = entry;
    const rejection = this.rejection(commands);
    if (rejection !== undefined) {
      reject(rejection);
      return;
    }
    const group = this.gathering(commands);
    if (timeMs >= group.dueMs) this.sweep(group, timeMs);
    this.add(group, entry);
    group.expects(expiresMs);
    this.schedule();
  }

  /** Cancels what has expired by `timeMs`, before the command that comes next. One more than MAX_GROUP does no harm. */
  private sweep(group: Group, timeMs: number): void {
    const command = { kind: 'expire', timeMs } as const;
    this.add(group, {
      commands: 1,
      write: (writer) => writeCommand(writer, command),
      apply: () => this.apply(command),
      // The command that it goes before says why.
      reject: () => undefined,
    });
    // What is left expires later; when exactly is not known before the groups under way are applied.
    group.dueMs = timeMs + 1;
  }

  private add(group: Group, { commands, write, apply, reject }: Omit<Entry, 'timeMs' | 'expiresMs'>): void {
    group.add(commands, write, apply, reject);
    if (group !== this.queue.at(-1)) this.queue.push(group);
    this.underWay.add(group);
    this.unanswered += commands;
  }

  /** The group that takes `commands` more: the last one of the queue, or one that is to be added to it. */
  private gathering(commands: number): Group {
    const last = this.queue.at(-1);
    if (last !== undefined && last.commands + commands <= MAX_GROUP && last.bytes < MAX_GROUP_BYTES) return last;
    const group = this.free.pop() ?? new Group();
    // Each group has its own sweeps: those of one before it may still be rejected, with all of that group.
    group.dueMs = this.options.exchange.orders.nextExpiryMs;
    for (const other of this.underWay) group.dueMs = Math.min(group.dueMs, other.firstExpiryMs);
    return group;
  }

  private rejection(commands: number): CodedError | undefined {
    if (this.failure !== undefined) return this.failure;
    if (this.stopped) {
      const sentence = 'The book is stopping: send the order again to its next start.';
      return new CodedError(errors.stopping, sentence);
    }
    if (this.pending + commands <= this.options.maxPending) return undefined;
    const sentence = `${this.pending} orders wait for the disk already: the order was not taken. Send it again in a second.`;
    return new CodedError(errors.overloaded, sentence);
  }

  /** Everything that arrives in the same turn of the event loop joins the first group. */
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
      this.proposed++;
      log.propose({
        count: group.commands,
        payload: group.payload,
        committed: () => {
          this.proposed--;
          // The log has its next work before the group that it has done is applied.
          this.propose();
          this.answer(group);
        },
        rejected: (error) => {
          this.proposed--;
          this.reject(group, error);
          this.propose();
        },
      });
    }
  }

  private answer(group: Group): void {
    const { commands, bytes } = group;
    group.applyAll();
    this.release(group);
    // After the release: who waited for room looks at `pending`.
    this.announce();
    this.options.onCommit?.(commands, bytes);
    this.options.onQuiet?.();
  }

  private reject(group: Group, error: unknown): void {
    group.rejectAll(error);
    this.release(group);
    if (this.failure === undefined) return;
    for (const waiting of this.queue.splice(0)) {
      waiting.rejectAll(this.failure);
      this.release(waiting);
    }
  }

  private release(group: Group): void {
    this.unanswered -= group.commands;
    this.underWay.delete(group);
    group.clear();
    // What a burst needed is not kept for ever.
    if (this.free.length < this.options.log.depth + KEPT_GROUPS) this.free.push(group);
    if (this.unanswered === 0) this.onIdle();
  }
}
