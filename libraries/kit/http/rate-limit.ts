import type { Clock } from '@sluice/runtime/clock';

/**
 * Maximum number of callers in each of the rate limiter's two generations of token buckets. The longest-idle callers
 * are evicted, which only resets their limit.
 */
const MAX_CALLERS = 50_000;

interface Bucket {
  readonly perSecond: number;
  tokens: number;
  /** Monotonic time in ms at which the token bucket was last refilled. */
  at: number;
}

/** A per-second rate limit for each caller. */
export interface RateLimit {
  /** Returns the caller's own rate if it has one, and otherwise the default rate. */
  perSecondOf(caller: string): number;
  /** Consumes as many of `count` tokens as are available, and returns the number consumed. */
  take(caller: string, count: number): number;
  /**
   * Consumes all `count` tokens and returns 0, or consumes none and returns the ms to wait. A count above one second's
   * worth is allowed when the bucket is full, and leaves the bucket in debt.
   */
  takeAll(caller: string, count: number): number;
}

/**
 * Creates a token bucket per caller. Its rate is the caller's entry in `own`, or else `perSecond`. The burst size is
 * one second's worth.
 */
export function createRateLimit(
  clock: Clock,
  perSecond: number,
  own: ReadonlyMap<string, number | undefined> = new Map(),
): RateLimit {
  // Two generations approximate an LRU cache with one lookup per command and no list to maintain.
  let recent = new Map<string, Bucket>();
  let older = new Map<string, Bucket>();

  const perSecondOf = (caller: string): number => own.get(caller) ?? perSecond;

  function fresh(caller: string, at: number): Bucket {
    const rate = perSecondOf(caller);
    return { perSecond: rate, tokens: rate, at };
  }

  function refilled(caller: string): Bucket {
    const now = clock.monotonic();
    let bucket = recent.get(caller);
    if (bucket === undefined) {
      bucket = older.get(caller) ?? fresh(caller, now);
      if (recent.size >= MAX_CALLERS) {
        older = recent;
        recent = new Map();
      }
      recent.set(caller, bucket);
    }
    bucket.tokens = Math.min(bucket.perSecond, bucket.tokens + ((now - bucket.at) * bucket.perSecond) / 1_000);
    bucket.at = now;
    return bucket;
  }

  return {
    perSecondOf,
    take: (caller, count) => {
      const bucket = refilled(caller);
      const granted = Math.min(count, Math.floor(bucket.tokens));
      bucket.tokens -= granted;
      return granted;
    },
    takeAll: (caller, count) => {
      const bucket = refilled(caller);
      const missing = Math.min(count, bucket.perSecond) - bucket.tokens;
      if (missing > 0) return Math.ceil((missing * 1_000) / bucket.perSecond);
      bucket.tokens -= count;
      return 0;
    },
  };
}
