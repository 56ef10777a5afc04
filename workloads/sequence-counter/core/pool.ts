import { endOf } from './record.ts';
import type { Range } from './value.ts';

export interface PoolLimits {
  /** How many seconds one block should last at the current request rate. */
  readonly horizonSeconds: number;
  readonly smallestBlock: number;
  readonly largestBlock: number;
}

/** The request rate is the average of the current second and this many before it. */
const RATE_SECONDS = 10;
/**
 * If a block of numbers is used up in less than this time, the next block is at least twice as large, regardless of the
 * average request rate.
 */
const SHORT_LIVED_MS = 1_000;

/**
 * The numbers that one process has reserved for one counter: the current block and the next. The next block is
 * prefetched when half of the current one is used, so that requests do not wait for the store.
 */
export class Pool {
  private readonly step: bigint;
  private readonly limits: PoolLimits;
  private ranges: Range[] = [];
  private remaining = 0;
  private lastBlock = 0;
  private refilledAt: number | undefined;
  /** How many numbers were taken in each recent second of the monotonic clock. */
  private taken: { readonly second: number; count: number }[] = [];

  constructor(step: bigint, limits: PoolLimits) {
    this.step = step;
    this.limits = limits;
  }

  /** The count of reserved numbers that have not been issued. */
  get left(): number {
    return this.remaining;
  }

  /** Whether another block should be reserved now. */
  get low(): boolean {
    return this.remaining * 2 <= this.lastBlock;
  }

  /**
   * Returns whether the remaining numbers would last less than half of `horizonSeconds` at the request rate estimated
   * at `now`. This detects an undersized block, reserved just after the rate rose, long before half of it is used.
   */
  isShort(now: number): boolean {
    const { horizonSeconds, largestBlock } = this.limits;
    return this.remaining * 2 < Math.min(this.rateAt(now) * horizonSeconds, largestBlock);
  }

  /** Takes `count` numbers as ascending ranges. If fewer remain, it takes none and returns undefined. */
  take(count: number, now: number): Range[] | undefined {
    if (count > this.remaining) return undefined;
    this.remaining -= count;
    this.measure(count, now);
    const taken: Range[] = [];
    let missing = count;
    while (missing > 0) {
      const head = this.ranges[0];
      if (head === undefined) throw new Error('The pool has fewer reserved numbers than its count indicates.');
      const used = Math.min(missing, head.count);
      taken.push({ first: head.first, count: used });
      missing -= used;
      if (used === head.count) this.ranges.shift();
      else this.ranges[0] = { first: head.first + BigInt(used) * this.step, count: head.count - used };
    }
    return taken;
  }

  /** Adds a newly reserved block. `now` is the monotonic time in ms. */
  refill(block: Range, now: number): void {
    this.refilledAt = now;
    this.ranges.push(block);
    this.remaining += block.count;
    this.lastBlock = block.count;
  }

  /** Returns how many numbers to reserve next. `waiting` is the count of numbers that queued requests need. */
  blockSize(now: number, waiting: number): number {
    const { horizonSeconds, smallestBlock, largestBlock } = this.limits;
    const lasted = this.refilledAt === undefined ? Number.POSITIVE_INFINITY : now - this.refilledAt;
    const rate = this.rateAt(now);
    const doubled = lasted < SHORT_LIVED_MS ? this.lastBlock * 2 : 0;
    const wanted = Math.max(rate * horizonSeconds, doubled, smallestBlock);
    return Math.ceil(Math.max(Math.min(wanted, largestBlock), waiting));
  }

  /**
   * Returns the contiguous unused numbers that end at the latest high-water mark. Only these can be returned to the
   * ledger.
   */
  tail(): Range | undefined {
    let tail = this.ranges.at(-1);
    for (let index = this.ranges.length - 2; tail !== undefined && index >= 0; index -= 1) {
      const before = this.ranges[index];
      if (before === undefined || endOf(before, this.step) !== tail.first) break;
      tail = { first: before.first, count: before.count + tail.count };
    }
    return tail;
  }

  /** Discards all reserved numbers. After the lease is lost, another holder may have issued higher ones. */
  clear(): void {
    this.ranges = [];
    this.remaining = 0;
    this.lastBlock = 0;
  }

  /** Returns the recent request rate, in numbers per second. */
  private rateAt(now: number): number {
    const since = Math.floor(now / 1_000) - RATE_SECONDS;
    return this.taken.reduce((sum, { second, count }) => (second < since ? sum : sum + count), 0) / RATE_SECONDS;
  }

  private measure(count: number, now: number): void {
    const second = Math.floor(now / 1_000);
    const current = this.taken.at(-1);
    if (current?.second === second) current.count += count;
    else this.taken = [...this.taken.slice(-RATE_SECONDS), { second, count }];
  }
}

/** Safety margins for the numbers that are reserved to cover a store outage, because the request rate varies. */
const SLACK = { seconds: 15, factor: 1.05 };

/**
 * Returns pool limits that let a replica serve through a store outage of `seconds`. Blocks are sized for twice the
 * outage, because the next block is requested when half of the current one is used.
 */
export function limitsForOutage(seconds: number): PoolLimits {
  const horizonSeconds = Math.max(60, 2 * (seconds * SLACK.factor + SLACK.seconds));
  return { horizonSeconds, smallestBlock: 100, largestBlock: 100_000_000 };
}
