/**
 * An injectable source of time. Code that waits or measures time takes a `Clock` as its first parameter, so that tests
 * run on virtual time and decisions can be replayed.
 */
export interface Clock {
  /**
   * Returns wall-clock milliseconds since the Unix epoch. Use it for display, never for measurements or safety
   * decisions.
   */
  now(): number;
  /** Returns monotonic time in fractional milliseconds. It never decreases and is unaffected by wall-clock changes. */
  monotonic(): number;
  /** Calls `fn` once after `ms` milliseconds, or as soon as possible if `ms` is negative. Returns a cancel function. */
  setTimer(ms: number, fn: () => void): () => void;
}

/**
 * The real system clock. After a stall of the event loop, Node runs expired timers before it reads sockets, so a timeout
 * would discard a response that arrived in time. This clock reads pending input before it calls a timer's function.
 */
export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  setTimer: (ms, fn) => {
    let afterInput: NodeJS.Immediate | undefined;
    const expire = (): void => {
      afterInput = setImmediate(fn);
    };
    const timer = setTimeout(expire, Math.max(0, ms));
    return () => {
      clearTimeout(timer);
      clearImmediate(afterInput);
    };
  },
};

/** Calls `fn` every `ms` milliseconds, starting after the first interval. Returns a function that stops the calls. */
export function every(clock: Clock, ms: number, fn: () => void): () => void {
  let isStopped = false;
  let cancel = clock.setTimer(ms, function again() {
    fn();
    if (!isStopped) cancel = clock.setTimer(ms, again);
  });
  return () => {
    isStopped = true;
    cancel();
  };
}

/** Resolves after `ms` milliseconds. Rejects with the reason of `signal` if it aborts first. */
export function pause(clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const aborted = (): void => {
      cancel();
      reject(signal?.reason);
    };
    const cancel = clock.setTimer(ms, () => {
      signal?.removeEventListener('abort', aborted);
      resolve();
    });
    if (signal?.aborted === true) aborted();
    else signal?.addEventListener('abort', aborted, { once: true });
  });
}

/** A source of randomness in [0, 1), injected for the same reason as the clock. */
export type Random = () => number;

/** Polls `condition` every `everyMs`. Resolves to true as soon as it returns true, or to false after `limitMs`. */
export async function until(
  clock: Clock,
  { limitMs, everyMs }: { readonly limitMs: number; readonly everyMs: number },
  condition: () => Promise<boolean>,
): Promise<boolean> {
  const deadline = clock.monotonic() + limitMs;
  while (!(await condition())) {
    if (clock.monotonic() >= deadline) return false;
    await pause(clock, everyMs);
  }
  return true;
}

/** Thrown by the callback of `eventually` to stop polling, because the condition can never be met. */
export class HopelessError extends Error {
  override readonly name = 'HopelessError';
}

/** Timeout and polling interval for `eventually`. */
export interface Patience {
  /** Timeout in milliseconds. */
  readonly limitMs: number;
  /** Polling interval in milliseconds. Default 250. */
  readonly everyMs?: number;
  readonly clock?: Clock;
}

/**
 * Polls `probe` until it returns a value other than undefined or false, and resolves to that value. Errors other than
 * `HopelessError` are retried. If the last attempt threw, the timeout error includes its message.
 */
export async function eventually<T>(
  what: string,
  { limitMs, everyMs = 250, clock = systemClock }: Patience,
  probe: () => T | undefined | false | Promise<T | undefined | false>,
): Promise<T> {
  const seen: { found?: T | false | undefined; lastError?: string } = {};
  const isSatisfied = async (): Promise<boolean> => {
    try {
      seen.found = await probe();
      seen.lastError = '';
    } catch (error) {
      if (error instanceof HopelessError) throw error;
      seen.found = undefined;
      seen.lastError = `: ${(error as Error).message}`;
    }
    return seen.found !== undefined && seen.found !== false;
  };
  await until(clock, { limitMs, everyMs }, isSatisfied);
  if (seen.found !== undefined && seen.found !== false) return seen.found;
  throw new Error(`timed out after ${limitMs / 1_000} s waiting for: ${what}${seen.lastError}`);
}
