import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { CodedError } from '../coded-error.ts';

/** Minimum interval between log lines for a retryable error, which clients can trigger as often as they like. */
const LOG_INTERVAL_MS = 10_000;

/**
 * Returns a function that logs server errors (5xx). Errors with Retry-After are throttled per code: they reflect a
 * state that thousands of requests can hit, including unauthenticated ones, and more lines would add no information.
 * The metrics still count every response.
 */
export function createProblemLog(log: Logger, clock: Clock) {
  const lastAt = new Map<string, number>();
  return (error: CodedError, { method, url }: { readonly method: string; readonly url: string }): void => {
    if (error.status < 500) return;
    const now = clock.monotonic();
    const isDue = now - (lastAt.get(error.code) ?? Number.NEGATIVE_INFINITY) >= LOG_INTERVAL_MS;
    if (error.retryAfterSeconds !== undefined && !isDue) return;
    lastAt.set(error.code, now);
    // The query string may hold a signature or a token.
    const [path] = url.split('?');
    log.error({ err: error.cause ?? error, method, url: path, code: error.code }, error.message);
  };
}
