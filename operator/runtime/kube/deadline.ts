import type { Clock } from '../clock.ts';

/** Combines the caller's signal and a timeout into one signal. Call `dispose` afterward to cancel the timer. */
export function deadlineSignal(
  clock: Clock,
  { signal, timeoutMs, what }: { readonly signal: AbortSignal | undefined; timeoutMs: number; what: string },
): { readonly signal: AbortSignal; readonly dispose: () => void } {
  const controller = new AbortController();
  const cancel = clock.setTimer(timeoutMs, () =>
    controller.abort(new Error(`timed out after ${timeoutMs} ms waiting for ${what}`)),
  );
  const forward = (): void => controller.abort(signal?.reason);
  if (signal?.aborted === true) forward();
  signal?.addEventListener('abort', forward, { once: true });
  const dispose = (): void => {
    cancel();
    signal?.removeEventListener('abort', forward);
  };
  return { signal: controller.signal, dispose };
}

/** Returns the result of `promise`, or rejects with the reason of `signal` if it aborts first. */
export function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const aborted = (): void => reject(asError(signal.reason));
    if (signal.aborted) aborted();
    signal.addEventListener('abort', aborted, { once: true });
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', aborted));
  });
}

/** Returns the result of `work`, or aborts its signal and rejects after `timeoutMs`. `what` names it in the error. */
export function withTimeout<T>(
  clock: Clock,
  limit: { readonly timeoutMs: number; readonly what: string },
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const { signal, dispose } = deadlineSignal(clock, { ...limit, signal: undefined });
  return unlessAborted(work(signal), signal).finally(dispose);
}

export function asError(reason: unknown): Error {
  return reason instanceof Error ? reason : new Error(String(reason));
}
