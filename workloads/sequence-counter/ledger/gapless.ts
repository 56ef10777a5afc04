import { CodedError } from '@sluice/kit';
import { type Clock, pause } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { AllocatorView } from '../core/allocator.ts';
import { type Assigned, type Assignments, assign, type KeyedRequest } from '../core/assignment.ts';
import type { CounterConfig, LedgerRecord } from '../core/record.ts';
import { type Floor, newMemory, regression, remember } from '../core/sighting.ts';
import type { Grant } from '../core/value.ts';
import { counterErrors, isLaterVersion, rejections } from '../errors.ts';
import type { Decision, NumberRegister, Seen } from './register.ts';
import type { Witness } from './witness.ts';

export interface GaplessOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly counters: readonly CounterConfig[];
  readonly register: NumberRegister;
  /** What the cluster remembers of the ledger. */
  readonly readFloor: (signal: AbortSignal) => Promise<Floor | undefined>;
  readonly witness: Pick<Witness, 'write'>;
  /** How long a request waits for numbers, in ms. */
  readonly timeoutMs: number;
  /** More requests than this are rejected rather than kept waiting. */
  readonly maxWaiting: number;
  /** Called with the duration in seconds and the outcome of each transaction. */
  readonly onCall?: (outcome: 'done' | 'unknown', seconds: number) => void;
}

interface Waiter {
  readonly request: KeyedRequest;
  readonly resolve: (grant: Grant) => void;
  readonly reject: (error: CodedError) => void;
}

/** What a transaction came to. */
type Outcome =
  | ({ readonly kind: 'assigned' } & Assignments)
  /** The ledger is on its way to this store, or away from it. */
  | { readonly kind: 'absent' }
  /** Another server answered than the one that this process has compared with the cluster's memory. */
  | { readonly kind: 'strange'; readonly origin: string }
  | { readonly kind: 'regressed'; readonly reason: string };

const MAX_BATCH = 1_000;
const RETRY_MS = 100;
/** Without requests the ledger is looked at as often. */
const LOOK_MS = 2_000;
/** High-water marks reach the Lease of this replica as often, and are there after another second at the latest. */
const WITNESS_MS = 500;
const ALL_WITNESSED_MS = 2_000;

/**
 * Numbers without gaps. All requests that wait are given theirs in one transaction, which also writes down who got them, and are answered when it is on
 * the disk. So nobody holds the ledger, and any number of processes do the same beside each other. Where the outcome is not known, the
 * same requests are brought again: their keys tell whether they were given something.
 */
export class GaplessNumbers {
  private readonly options: GaplessOptions;
  private readonly waiters = new Set<Waiter>();
  private readonly memory = newMemory();
  private readonly over = new AbortController();
  private record: LedgerRecord | undefined;
  private trouble: string | undefined;
  private looked = false;
  private known: { readonly origin: string; readonly floor: Floor } | undefined;
  private strange: { readonly origin: string; readonly since: number } | undefined;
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

  /** Whether the store has answered once, with or without the ledger in it. */
  get hasLooked(): boolean {
    return this.looked;
  }

  view(): AllocatorView {
    const { record, trouble } = this;
    const inHand = new Map(this.options.counters.map(({ name }) => [name, 0]));
    return {
      handsOut: this.known !== undefined && trouble === undefined,
      holds: false,
      deadlineInMs: undefined,
      trouble,
      record,
      inHand,
    };
  }

  start(): void {
    this.running ??= this.run();
  }

  /** Rejects with SLUICE_COUNTER_EXHAUSTED, _KEY_REUSED, _LEDGER_LATER_VERSION, _LEDGER_REGRESSED, _NO_NUMBERS (after the timeout) or _OVERLOADED. */
  next(request: KeyedRequest): Promise<Grant> {
    return new Promise((resolve, reject) => {
      const { clock, timeoutMs, maxWaiting } = this.options;
      if (this.waiters.size >= maxWaiting) {
        reject(rejections.overloaded(maxWaiting));
        return;
      }
      const cancel = clock.setTimer(timeoutMs, () => {
        const sentence = `The ledger gave no numbers in time. Try again with the same key.`;
        this.waiters.delete(waiter);
        reject(new CodedError(counterErrors.noNumbers, sentence, { retryAfterSeconds: 1 }));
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
    this.over.abort();
    this.wake();
    await this.running;
    await this.witnessing;
    await this.options.register.close();
  }

  private async run(): Promise<void> {
    while (!this.over.signal.aborted) {
      const batch = [...this.waiters].slice(0, MAX_BATCH);
      const isServed = await this.serve(batch);
      if (!isServed) await pause(this.options.clock, RETRY_MS, this.over.signal).catch(() => undefined);
      else if (this.waiters.size === 0) await this.idle();
    }
  }

  /** Resolves to whether the batch has its answers. */
  private async serve(batch: readonly Waiter[]): Promise<boolean> {
    const { clock, log, register, onCall } = this.options;
    const startedAt = clock.monotonic();
    const told = (outcome: 'done' | 'unknown'): void => onCall?.(outcome, (clock.monotonic() - startedAt) / 1000);
    const requests = batch.map(({ request }) => request);
    try {
      const outcome = await register.transact(requests, (seen) => this.decide(seen, requests));
      told('done');
      this.looked = true;
      return await this.follow(outcome, batch);
    } catch (error) {
      if (isLaterVersion(error)) {
        told('done');
        return this.refuse(error, batch);
      }
      told('unknown');
      log.warn({ err: error }, 'a transaction of the ledger has an unknown outcome; its requests are brought again');
      return false;
    }
  }

  /** Rejects the batch at once, because a retry cannot succeed. Returns whether a request was answered. */
  private refuse(error: CodedError, batch: readonly Waiter[]): boolean {
    if (this.trouble !== error.message) this.options.log.error({ code: error.code }, error.message);
    this.looked = true;
    this.trouble = error.message;
    for (const { reject } of batch) reject(error);
    return batch.length > 0;
  }

  private decide({ record, origin, given }: Seen, requests: readonly KeyedRequest[]): Decision<Outcome> {
    if (record === undefined || record.successor !== undefined) return { result: { kind: 'absent' } };
    if (this.known?.origin !== origin) return { result: { kind: 'strange', origin } };
    const { counters } = this.options;
    const reason = regression({ record, version: '', id: '' }, this.memory, this.known.floor, counters);
    if (reason !== undefined) return { result: { kind: 'regressed', reason } };
    const assignments = assign(record, counters, given, requests);
    const result = { kind: 'assigned', ...assignments } as const;
    return assignments.made.length === 0 ? { result } : { result, write: assignments };
  }

  private async follow(outcome: Outcome, batch: readonly Waiter[]): Promise<boolean> {
    this.trouble = outcome.kind === 'regressed' ? outcome.reason : undefined;
    switch (outcome.kind) {
      case 'absent':
        return false;
      case 'strange':
        await this.getToKnow(outcome.origin);
        return false;
      case 'regressed':
        for (const { reject } of batch) reject(rejections.regressed(outcome.reason));
        return batch.length > 0;
      case 'assigned': {
        const { record, made, answers } = outcome;
        remember({ record, version: '', id: '' }, this.memory);
        this.record = record;
        if (made.length > 0) this.remind(record);
        for (const [index, waiter] of batch.entries()) answer(waiter, answers[index], record.epoch);
        return true;
      }
    }
  }

  /**
   * Another server may be a standby that has not heard of the last numbers, or a backup. What all replicas have given is in their Leases
   * a little later, and only then the high-water marks are compared.
   */
  private async getToKnow(origin: string): Promise<void> {
    const { clock, readFloor } = this.options;
    const now = clock.monotonic();
    if (this.strange?.origin !== origin) this.strange = { origin, since: now };
    if (now - this.strange.since < ALL_WITNESSED_MS) return;
    // By its high-water marks alone: a person may have had the ledger made again.
    const { ledgerId: _of, ...floor } = (await readFloor(this.over.signal)) ?? { highWater: new Map() };
    this.known = { origin, floor };
  }

  private remind(record: LedgerRecord): void {
    this.unwitnessed = record;
    this.witnessing ??= this.tellWitness().finally(() => {
      this.witnessing = undefined;
    });
  }

  private async tellWitness(): Promise<void> {
    const { clock, witness } = this.options;
    for (let record = this.unwitnessed; record !== undefined; record = this.unwitnessed) {
      this.unwitnessed = undefined;
      // Also at the end: whoever starts next compares the ledger with it.
      await witness.write(record, new AbortController().signal);
      await pause(clock, WITNESS_MS, this.over.signal).catch(() => undefined);
    }
  }

  /** Until there is a request, or it is time to look again. */
  private idle(): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.options.clock.setTimer(LOOK_MS, resolve);
      this.wake = () => {
        cancel();
        resolve();
      };
    });
  }
}

function answer({ request, resolve, reject }: Waiter, assigned: Assigned | undefined, epoch: bigint): void {
  if (assigned?.kind === 'given') resolve({ ranges: [{ first: assigned.first, count: request.count }], epoch });
  else if (assigned?.kind === 'exhausted') {
    reject(rejections.exhausted(request.counter));
  } else {
    const sentence = 'This Idempotency-Key was used for another counter or count. Give each request a key of its own.';
    reject(new CodedError(counterErrors.keyReused, sentence));
  }
}
