import { KubeApiError, pause } from '@sluice/runtime';
import { formatDuration } from './duration.ts';
import { PendingError } from './errors.ts';
import type { Session } from './session.ts';

const POLL_MS = 500;
/** Unchanged progress is repeated at this interval, so that a log shows that the command is still running. */
const HEARTBEAT_MS = 10_000;

export type Progress<T> = { readonly done: T } | { readonly waiting: string };

/**
 * Polls `probe` until it is done, and prints its progress. Rejects with a PendingError after the timeout. An error of
 * `probe` ends the wait, unless it reports that the API server is overloaded or restarting. `what` completes
 * "waiting for", such as `ob/spot to hibernate`.
 */
export async function waitFor<T>(
  { clock, progress, signal }: Pick<Session, 'clock' | 'progress' | 'signal'>,
  what: string,
  timeoutSeconds: number,
  probe: () => Promise<Progress<T>>,
): Promise<T> {
  const startMs = clock.monotonic();
  let shown: { readonly text: string; readonly atMs: number } | undefined;
  for (;;) {
    const state = await probe().catch(waitIfTransient);
    if ('done' in state) return state.done;
    const elapsedMs = clock.monotonic() - startMs;
    if (elapsedMs >= timeoutSeconds * 1_000) {
      const limit = formatDuration(timeoutSeconds * 1_000);
      throw new PendingError(`timed out after ${limit} waiting for ${what}: ${state.waiting}`);
    }
    if (state.waiting !== shown?.text || elapsedMs - shown.atMs >= HEARTBEAT_MS) {
      progress(`Waiting for ${what} (${formatDuration(elapsedMs)}): ${state.waiting}`);
      shown = { text: state.waiting, atMs: elapsedMs };
    }
    await pause(clock, POLL_MS, signal);
  }
}

function waitIfTransient(error: unknown): Progress<never> {
  if (error instanceof KubeApiError && (error.status === 429 || error.status >= 500)) return { waiting: error.message };
  throw error;
}
