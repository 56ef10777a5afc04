import { REVISION_MARK } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { type Clock, pause } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { AllocatorView } from '../core/allocator.ts';
import { type CounterConfig, type LedgerRecord, marksOf, remainingNumbers } from '../core/record.ts';
import { type Floor, LedgerRefused, newMemory, regression, remember } from '../core/regression-check.ts';
import { revisionOf, withRepairs } from '../core/series-recovery.ts';
import { highestMarks } from '../core/value.ts';
import { counterErrors, isLaterVersion, rejections } from '../errors.ts';
import type { Witness } from '../ledger/witness.ts';
import type { Changes, Decision, NumberRegister, Operation, TransactionState } from './register.ts';
import { seriesId } from './series.ts';
import { type Applied, applyOperations, confirms, type Results } from './transaction.ts';

export interface GaplessOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly counters: readonly CounterConfig[];
  readonly register: NumberRegister;
  /** Reads the high-water marks that the cluster records outside the ledger. */
  readonly readFloor: (signal: AbortSignal) => Promise<Floor | undefined>;
  readonly witness: Pick<Witness, 'write' | 'isBehind'>;
  /** Returns why the store has no open ledger, or undefined if the ledger is still being migrated to it. */
  readonly absenceReason?: () => string | undefined;
  /** How long a request waits for numbers, in ms. */
  readonly timeoutMs: number;
  /** The maximum number of waiting requests. Further requests are rejected. */
  readonly maxWaiting: number;
  /** Called with the duration in seconds and the outcome of each transaction. */
  readonly onCall?: (outcome: 'done' | 'unknown', seconds: number) => void;
}

interface Waiter {
  readonly operation: Operation;
  readonly resolve: (result: Results[Operation['kind']]) => void;
  readonly reject: (error: CodedError) => void;
}

/** The result of a transaction. */
type Outcome =
  | ({ readonly kind: 'applied'; readonly record: LedgerRecord } & Applied)
  /** Repairs were applied while the counter is stopped. */
  | ({ readonly kind: 'repaired' } & Applied)
  /** The ledger is not open in this store, because it is migrating to or from it. */
  | { readonly kind: 'absent' }
  /** The response came from a server that this process has not yet checked against the cluster's high-water marks. */
  | { readonly kind: 'unverifiedServer'; readonly origin: string }
  | { readonly kind: 'regressed'; readonly reason: string };

/** A transaction takes further operations until it has this many numbers. */
const MAX_BATCH = 2_000;
const RETRY_MS = 100;
/** The interval at which the ledger is read while there are no requests. */
const IDLE_READ_MS = 2_000;
/**
 * The interval at which high-water marks are written to this replica's Lease. A write takes at most one more second.
 */
const WITNESS_MS = 500;
/** A replica pauses if its marks stay unrecorded for this long, and waits as long for those of the other replicas. */
const ALL_WITNESSED_MS = 2_000;

/**
 * Issues numbers without gaps. One transaction assigns numbers to all waiting requests and records the assignments, and
 * the responses are sent after it commits. The ledger therefore has no holder, and any number of processes can serve
 * concurrently. If a transaction's outcome is unknown, its requests are retried, and their keys show whether they
 * already have numbers.
 */
export class GaplessNumbers {
  private readonly options: GaplessOptions;
  private readonly waiters = new Set<Waiter>();
  private readonly memory = newMemory();
  private readonly closing = new AbortController();
  private record: LedgerRecord | undefined;
  private refusalReason: string | undefined;
  private hasRead = false;
  private lastError: string | undefined;
  private verifiedServer: { readonly origin: string; readonly floor: Floor } | undefined;
  private unwitnessed: LedgerRecord | undefined;
  /** The monotonic time (ms) of the oldest transaction that this replica's Lease may lack. */
  private unwitnessedSince: number | undefined;
  private hasWaitingSeries = false;
  private witnessing: Promise<void> | undefined;
  private running: Promise<void> | undefined;
  private wake: () => void = () => undefined;

  constructor(options: GaplessOptions) {
    this.options = options;
  }

  get waiting(): number {
    return this.waiters.size;
  }

  /**
   * Whether the store has responded at least once, whether or not it contained the ledger. A ledger counts only once its
   * server is verified, because requests would have to wait for that.
   */
  get hasReadLedger(): boolean {
    return this.hasRead;
  }

  /** Why transactions are failing, or undefined if they are not. */
  get storeError(): string | undefined {
    return this.lastError;
  }

  view(): AllocatorView {
    const { record, refusalReason } = this;
    const isUsedUp = (counter: CounterConfig): boolean =>
      record !== undefined && counter.series === undefined && remainingNumbers(record, counter) === 0n;
    const reservedNumbers = new Map(this.options.counters.map(({ name }) => [name, 0]));
    return {
      holds: false,
      deadlineInMs: undefined,
      refusalReason,
      record,
      seenMarks: this.memory.highs,
      isExhausted: this.options.counters.every(isUsedUp),
      reservedNumbers,
    };
  }

  start(): void {
    this.running ??= this.run();
  }

  /**
   * Resolves to the result of an operation when it is durable. Rejects with the errors of `applyOperations`, or with
   * SLUICE_LEDGER_LATER_VERSION, SLUICE_LEDGER_REGRESSED, SLUICE_NO_NUMBERS (after the timeout) or SLUICE_OVERLOADED.
   */
  submit<Given extends Operation>(operation: Given): Promise<Results[Given['kind']]> {
    return new Promise<Results[Operation['kind']]>((resolve, reject) => {
      const { clock, timeoutMs, maxWaiting } = this.options;
      if (this.waiters.size >= maxWaiting) {
        reject(rejections.overloaded(maxWaiting));
        return;
      }
      const cancel = clock.setTimer(timeoutMs, () => {
        const message =
          'Timed out waiting for the ledger database. Retry the same request, with the same Idempotency-Key if it had one.';
        this.waiters.delete(waiter);
        reject(new CodedError(counterErrors.noNumbers, message, { retryAfterSeconds: 1 }));
      });
      const settled = <T>(settle: (value: T) => void) => {
        return (value: T): void => {
          cancel();
          this.waiters.delete(waiter);
          settle(value);
        };
      };
      const waiter: Waiter = { operation, resolve: settled(resolve), reject: settled(reject) };
      this.waiters.add(waiter);
      this.wake();
    }) as Promise<Results[Given['kind']]>;
  }

  async close(): Promise<void> {
    this.closing.abort();
    this.wake();
    await this.running;
    await this.witnessing;
    await this.options.register.close();
  }

  private async run(): Promise<void> {
    while (!this.closing.signal.aborted) {
      const isPaused = this.refusalReason === undefined && this.isWitnessOverdue();
      const isServed = await this.serve(isPaused ? [] : this.nextBatch());
      if (!isServed || isPaused) await pause(this.options.clock, RETRY_MS, this.closing.signal).catch(() => undefined);
      else if (this.waiters.size === 0) await this.idle();
    }
  }

  private isWitnessOverdue(): boolean {
    const { unwitnessedSince: since, options } = this;
    return since !== undefined && options.clock.monotonic() - since > ALL_WITNESSED_MS;
  }

  private nextBatch(): Waiter[] {
    const waiters = [...this.waiters];
    const repairs = this.refusalReason === undefined ? [] : waiters.filter(({ operation }) => isRepair(operation));
    const batch: Waiter[] = [];
    let numbers = 0;
    for (const waiter of repairs.length > 0 ? repairs : waiters) {
      if (numbers >= MAX_BATCH) break;
      batch.push(waiter);
      numbers += waiter.operation.kind === 'take' ? waiter.operation.count : 1;
    }
    return batch;
  }

  /** Runs one transaction for `batch`. Resolves to whether its requests were answered. */
  private async serve(batch: readonly Waiter[]): Promise<boolean> {
    const { clock, log, register, onCall } = this.options;
    const startedAt = clock.monotonic();
    const reportCall = (outcome: 'done' | 'unknown'): void => onCall?.(outcome, (clock.monotonic() - startedAt) / 1000);
    const operations = batch.map(({ operation }) => operation);
    try {
      const outcome = await register.transact(operations, (state) => this.decide(state, operations));
      reportCall('done');
      this.hasRead ||= outcome.kind !== 'unverifiedServer';
      const isServed = await this.applyOutcome(outcome, batch);
      this.lastError = undefined;
      return isServed;
    } catch (error) {
      if (isLaterVersion(error)) {
        reportCall('done');
        return this.refuse(error.message, batch, error);
      }
      if (error instanceof LedgerRefused) return this.refuse(error.message, batch);
      reportCall('unknown');
      this.lastError = (error as Error).message;
      log.warn({ err: error }, 'A ledger transaction has an unknown outcome. Retrying its requests.');
      return false;
    }
  }

  /** Rejects a batch of requests with an error that a retry cannot fix. Returns whether any request was answered. */
  private refuse(reason: string, batch: readonly Waiter[], error = rejections.regressed(reason)): boolean {
    if (this.refusalReason !== reason) this.options.log.error({ code: error.code }, error.message);
    this.hasRead = true;
    this.lastError = undefined;
    this.refusalReason = reason;
    for (const { reject } of batch) reject(error);
    return batch.length > 0;
  }

  private decide(state: TransactionState, operations: readonly Operation[]): Decision<Outcome> {
    const { record } = state;
    if (record === undefined) return { result: { kind: 'absent' } };
    const obstacle = this.obstacleIn(record, state.origin);
    const isRepairing = this.refusalReason !== undefined && isRepairBatch(operations);
    if (obstacle !== undefined && !isRepairing) return { result: obstacle };
    const applied = applyOperations({ ...state, record }, this.options.counters, operations);
    const { changes } = applied;
    if (obstacle === undefined) {
      return { result: { kind: 'applied', record: changes?.record ?? record, ...applied }, changes };
    }
    // An advance replaces a closed record, so only series that have their own rows can be repaired in one.
    const wouldBeUndone = record.successor !== undefined && operations.some(({ series }) => series === undefined);
    const changesNumbers = changes !== undefined && changes.updated.length > 0;
    if (wouldBeUndone || changesNumbers) return { result: obstacle };
    return { result: { kind: 'repaired', ...applied }, changes: this.repairOf(record, changes, operations, applied) };
  }

  /** Keeps the revision of `record`, which would otherwise catch up with the lost one and end the stop. */
  private repairOf(
    record: LedgerRecord,
    changes: Changes | undefined,
    operations: readonly Operation[],
    { results }: Applied,
  ): Changes | undefined {
    const confirmed = operations.filter((one, index) => confirms(one) && !(results[index] instanceof CodedError));
    if (changes === undefined && confirmed.length === 0) return undefined;
    const written = changes ?? { record, inserted: [], updated: [], series: new Map() };
    const marks = new Map(written.record.marks).set(REVISION_MARK, { high: revisionOf(record) });
    const known = highestMarks(marksOf(record), this.memory.highs, this.verifiedServer?.floor.witnessed ?? new Map());
    const repaired = withRepairs({ ...written.record, marks }, known.get(REVISION_MARK) ?? 0n, confirmed.map(seriesId));
    return { ...written, record: repaired };
  }

  /** Reports families with waiting series as a persistent fault, which the operator shows as `Degraded`. */
  private reportWaitingSeries({ unconfirmed = [] }: LedgerRecord): void {
    const { counters, log } = this.options;
    const family = counters.find(({ name }) => unconfirmed.includes(name));
    if (this.hasWaitingSeries === (family !== undefined)) return;
    this.hasWaitingSeries = family !== undefined;
    if (family === undefined) log.info({ recovered: 'series' }, 'All series are confirmed.');
    else log.warn({ failing: 'series' }, rejections.unconfirmed(family.name).message);
  }

  /** Returns why no operation may be applied to `record`, or undefined if they may. */
  private obstacleIn(record: LedgerRecord, origin: string): Outcome | undefined {
    if (record.successor !== undefined) return { kind: 'absent' };
    if (this.verifiedServer?.origin !== origin) return { kind: 'unverifiedServer', origin };
    const reason = regression(
      { record, version: '', id: '' },
      this.memory,
      this.verifiedServer.floor,
      this.options.counters,
    );
    return reason === undefined ? undefined : { kind: 'regressed', reason };
  }

  private async applyOutcome(outcome: Outcome, batch: readonly Waiter[]): Promise<boolean> {
    switch (outcome.kind) {
      case 'absent': {
        const reason = this.options.absenceReason?.();
        if (reason !== undefined) return this.refuse(reason, batch);
        this.refusalReason = undefined;
        return false;
      }
      case 'unverifiedServer':
        await this.verifyServer(outcome.origin);
        return false;
      case 'regressed':
        return this.refuse(outcome.reason, batch);
      case 'repaired':
        respond(batch, outcome);
        return true;
      case 'applied': {
        const { record, changes } = outcome;
        remember({ record, version: '', id: '' }, this.memory);
        this.record = record;
        this.reportWaitingSeries(record);
        this.refusalReason = undefined;
        // A retry changes nothing, but may be the first to respond with numbers whose commit had an unknown outcome.
        if (changes !== undefined || batch.length > 0) this.scheduleWitnessWrite(record);
        respond(batch, outcome);
        return true;
      }
    }
  }

  /**
   * Trusts a new server, which may be a lagging standby or a restored backup, only after a delay. The delay lets all
   * replicas write their latest high-water marks to their Leases before the ledger is compared with them. They can do so
   * only while the API server responds, so a failed read starts the delay again.
   */
  private async verifyServer(origin: string): Promise<void> {
    const { clock, readFloor } = this.options;
    for (let waitedMs = 0; waitedMs < ALL_WITNESSED_MS; waitedMs += WITNESS_MS) {
      await readFloor(this.closing.signal);
      await pause(clock, WITNESS_MS, this.closing.signal).catch(() => undefined);
      if (this.closing.signal.aborted) return;
    }
    // Compare only the high-water marks and not the ledger ID, because a user may have had the ledger recreated.
    const { ledgerId: _of, ...floor } = (await readFloor(this.closing.signal)) ?? { highWater: new Map() };
    this.verifiedServer = { origin, floor };
  }

  private scheduleWitnessWrite(record: LedgerRecord): void {
    this.unwitnessed = record;
    this.unwitnessedSince ??= this.options.clock.monotonic();
    this.witnessing ??= this.writeWitness().finally(() => {
      this.witnessing = undefined;
    });
  }

  private async writeWitness(): Promise<void> {
    const { clock, witness } = this.options;
    for (let record = this.unwitnessed; record !== undefined; record = this.unwitnessed) {
      this.unwitnessed = undefined;
      const startedAt = clock.monotonic();
      // Do not abort writing the high-water marks at shutdown, because the next process needs them to detect a
      // rollback.
      await witness.write(marksOf(record), new AbortController().signal);
      if (witness.isBehind === true && !this.closing.signal.aborted) this.unwitnessed ??= record;
      else this.unwitnessedSince = this.unwitnessed === undefined ? undefined : startedAt;
      await pause(clock, WITNESS_MS, this.closing.signal).catch(() => undefined);
    }
  }

  /** Waits until a request arrives or the next periodic read is due. */
  private idle(): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.options.clock.setTimer(IDLE_READ_MS, resolve);
      this.wake = () => {
        cancel();
        resolve();
      };
    });
  }
}

/**
 * Whether an operation is allowed while the counter is stopped: raising or confirming a series, or recording a lost number with its
 * key. Both must precede the advance, after which clients get the next numbers and retry their keys.
 */
function isRepair(operation: Operation): boolean {
  return operation.kind === 'update' || (operation.kind === 'settle' && operation.key !== undefined);
}

/** Whether a transaction has operations, and all of them are allowed while the counter is stopped. */
export function isRepairBatch(operations: readonly Operation[]): boolean {
  return operations.length > 0 && operations.every(isRepair);
}

function respond(batch: readonly Waiter[], { results }: Applied): void {
  for (const [index, result] of results.entries()) {
    if (result instanceof CodedError) batch[index]?.reject(result);
    else batch[index]?.resolve(result);
  }
}
