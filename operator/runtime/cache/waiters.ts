import type { Clock } from '../clock.ts';

/** Promises that wait for a cache to reach a state. */
export interface Waiters {
  /** Resolves to true if `isReached` holds now or at a later `check`, or to false after `timeoutMs`. */
  wait(isReached: () => boolean, timeoutMs: number): Promise<boolean>;
  /** Call it after each change of the cache. */
  check(): void;
}

export function createWaiters(clock: Clock): Waiters {
  const waiting = new Map<(caughtUp: boolean) => void, () => boolean>();
  return {
    wait(isReached, timeoutMs) {
      if (isReached()) return Promise.resolve(true);
      return new Promise((resolve) => {
        const settle = (caughtUp: boolean): void => {
          waiting.delete(settle);
          cancel();
          resolve(caughtUp);
        };
        const cancel = clock.setTimer(timeoutMs, () => settle(false));
        waiting.set(settle, isReached);
      });
    },
    check() {
      for (const [settle, isReached] of waiting) if (isReached()) settle(true);
    },
  };
}
