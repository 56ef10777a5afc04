import { CodedError } from '@sluice/kit';
import { type Clock, pause } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { AllocatorView } from '../core/allocator.ts';
import { type Assigned, type Assignments, assign, type KeyedRequest } from '../core/assignment.ts';
import { type CounterConfig, type LedgerRecord, marksOf } from '../core/record.ts';
import { type Floor, LedgerRefused, newMemory, regression, remember } from '../core/regression-check.ts';
import type { Grant } from '../core/value.ts';
import { counterErrors, isLaterVersion, rejections } from '../errors.ts';
import type { Decision, NumberRegister, TransactionState } from './register.ts';
import type { Witness } from './witness.ts';

export interface GaplessOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly counters: readonly CounterConfig[];
  readonly register: NumberRegister;
  /** Reads the high-water marks that the cluster records outside the ledger. */
  readonly readFloor: (signal: AbortSignal) => Promise<Floor | undefined>;
  readonly witness: Pick<Witness, 'write'>;
  /** How long a request waits for numbers, in ms. */
  readonly timeoutMs: number;
  /** The maximum number of waiting requests. Further requests are rejected. */
  readonly maxWaiting: number;
  /** Called with the duration in seconds and the outcome of each transaction. */
  readonly onCall?: (outcome: 'done' | 'unknown', seconds: number) => void;
}

interface Waiter {
  readonly request: KeyedRequest;
  readonly resolve: (grant: Grant) => void;
  readonly reject: (error: CodedError) => void;
}

/** The result of a transaction. */
type Outcome =
  | ({ readonly kind: 'assigned' } & Assignments)
  /** The ledger is not open in this store, because it is migrating to or from it. */
  | { readonly kind: 'absent' }
  /** The response came from a server that this process has not yet checked against the cluster's high-water marks. */
  | { readonly kind: 'unverifiedServer'; readonly origin: string }
  | { readonly kind: 'regressed'; readonly reason: string };

const MAX_BATCH = 1_000;
const RETRY_MS = 100;
/** The interval at which the ledger is read while there are no requests. */
const IDLE_READ_MS = 2_000;
/**
 * The interval at which high-water marks are written to this replica's Lease. A write takes at most one more second.
 */
const WITNESS_MS = 500;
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
  private verifiedServer: { readonly origin: string; readonly floor: Floor } | undefined;
  private unverifiedServer: { readonly origin: string; readonly since: number } | undefined;
  private unwitnessed: LedgerRecord | undefined;
  private witnessing: Promise<void> | undefined;
  private running: Promise<void> | undefined;
  private wake: () => void = () => undefined;

  constructor(options: GaplessOptions) {
    this.options = options;
  }

  get waiting(): number {
    return this.waiters.size;
  }

  /** Whether the store has responded at least once, whether or not it contained the ledger. */
  get hasReadLedger(): boolean {
    return this.hasRead;
  }

  view(): AllocatorView {
    const { record, refusalReason } = this;
    const reservedNumbers = new Map(this.options.counters.map(({ name }) => [name, 0]));
    return {
      holds: false,
      deadlineInMs: undefined,
      refusalReason,
      record,
      seenMarks: this.memory.highs,
      isExhausted: false,
      reservedNumbers,
    };
  }

  start(): void {
    this.running ??= this.run();
  }

  /**
   * Resolves to the numbers for a request. Rejects with SLUICE_COUNTER_EXHAUSTED, SLUICE_KEY_REUSED,
   * SLUICE_LEDGER_LATER_VERSION, SLUICE_LEDGER_REGRESSED, SLUICE_NO_NUMBERS (after the timeout) or SLUICE_OVERLOADED.
   */
  next(request: KeyedRequest): Promise<Grant> {
    return new Promise((resolve, reject) => {
      const { clock, timeoutMs, maxWaiting } = this.options;
      if (this.waiters.size >= maxWaiting) {
        reject(rejections.overloaded(maxWaiting));
        return;
      }
      const cancel = clock.setTimer(timeoutMs, () => {
        const message =
          'Timed out waiting for the ledger database to assign numbers. Retry with the same Idempotency-Key.';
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
      const waiter: Waiter = { request, resolve: settled(resolve), reject: settled(reject) };
      this.waiters.add(waiter);
      this.wake();
    });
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
      const batch = [...this.waiters].slice(0, MAX_BATCH);
      const isServed = await this.serve(batch);
      if (!isServed) await pause(this.options.clock, RETRY_MS, this.closing.signal).catch(() => undefined);
      else if (this.waiters.size === 0) await this.idle();
    }
  }

  /** Runs one transaction for `batch`. Resolves to whether its requests were answered. */
  private async serve(batch: readonly Waiter[]): Promise<boolean> {
    const { clock, log, register, onCall } = this.options;
    const startedAt = clock.monotonic();
    const reportCall = (outcome: 'done' | 'unknown'): void => onCall?.(outcome, (clock.monotonic() - startedAt) / 1000);
    const requests = batch.map(({ request }) => request);
    try {
      const outcome = await register.transact(requests, (state) => this.decide(state, requests));
      reportCall('done');
      this.hasRead = true;
      return await this.applyOutcome(outcome, batch);
    } catch (error) {
      if (isLaterVersion(error)) {
        reportCall('done');
        return this.refuse(error, batch);
      }
      if (error instanceof LedgerRefused) return this.refuse(rejections.regressed(error.message), batch);
      reportCall('unknown');
      log.warn({ err: error }, 'A ledger transaction has an unknown outcome. Retrying its requests.');
      return false;
    }
  }

  /** Rejects a batch of requests with an error that a retry cannot fix. Returns whether any request was answered. */
  private refuse(error: CodedError, batch: readonly Waiter[]): boolean {
    if (this.refusalReason !== error.message) this.options.log.error({ code: error.code }, error.message);
    this.hasRead = true;
    this.refusalReason = error.message;
    for (const { reject } of batch) reject(error);
    return batch.length > 0;
  }

  private decide({ record, origin, given }: TransactionState, requests: readonly KeyedRequest[]): Decision<Outcome> {
    if (record === undefined || record.successor !== undefined) return { result: { kind: 'absent' } };
    if (this.verifiedServer?.origin !== origin) return { result: { kind: 'unverifiedServer', origin } };
    const { counters } = this.options;
    const reason = regression({ record, version: '', id: '' }, this.memory, this.verifiedServer.floor, counters);
    if (reason !== undefined) return { result: { kind: 'regressed', reason } };
    const assignments = assign(record, counters, given, requests);
    const result = { kind: 'assigned', ...assignments } as const;
    return assignments.made.length === 0 ? { result } : { result, write: assignments };
  }

  private async applyOutcome(outcome: Outcome, batch: readonly Waiter[]): Promise<boolean> {
    this.refusalReason = outcome.kind === 'regressed' ? outcome.reason : undefined;
    switch (outcome.kind) {
      case 'absent':
        return false;
      case 'unverifiedServer':
        await this.verifyServer(outcome.origin);
        return false;
      case 'regressed':
        for (const { reject } of batch) reject(rejections.regressed(outcome.reason));
        return batch.length > 0;
      case 'assigned': {
        const { record, made, answers } = outcome;
        remember({ record, version: '', id: '' }, this.memory);
        this.record = record;
        if (made.length > 0) this.scheduleWitnessWrite(record);
        for (const [index, waiter] of batch.entries()) respond(waiter, answers[index], record.epoch);
        return true;
      }
    }
  }

  /**
   * Trusts a new server, which may be a lagging standby or a restored backup, only after a delay. The delay lets all
   * replicas write their latest high-water marks to their Leases before the ledger is compared with them.
   */
  private async verifyServer(origin: string): Promise<void> {
    const { clock, readFloor } = this.options;
    const now = clock.monotonic();
    if (this.unverifiedServer?.origin !== origin) this.unverifiedServer = { origin, since: now };
    if (now - this.unverifiedServer.since < ALL_WITNESSED_MS) return;
    // Compare only the high-water marks and not the ledger ID, because a user may have had the ledger recreated.
    const { ledgerId: _of, ...floor } = (await readFloor(this.closing.signal)) ?? { highWater: new Map() };
    this.verifiedServer = { origin, floor };
  }

  private scheduleWitnessWrite(record: LedgerRecord): void {
    this.unwitnessed = record;
    this.witnessing ??= this.writeWitness().finally(() => {
      this.witnessing = undefined;
    });
  }

  private async writeWitness(): Promise<void> {
    const { clock, witness } = this.options;
    for (let record = this.unwitnessed; record !== undefined; record = this.unwitnessed) {
      this.unwitnessed = undefined;
      // Do not abort writing the high-water marks at shutdown, because the next process needs them to detect a
      // rollback.
      await witness.write(marksOf(record), new AbortController().signal);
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

function respond({ request, resolve, reject }: Waiter, assigned: Assigned | undefined, epoch: bigint): void {
  if (assigned?.kind === 'given') resolve({ ranges: [{ first: assigned.first, count: request.count }], epoch });
  else if (assigned?.kind === 'exhausted') {
    reject(rejections.exhausted(request.counter));
  } else {
    const message =
      'This Idempotency-Key was already used with a different counter or count. Use a new key for each new request.';
    reject(new CodedError(counterErrors.keyReused, message));
  }
}
