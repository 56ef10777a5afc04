import { CodedError } from '@sluice/kit';
import { type Clock, pause } from '@sluice/runtime/clock';
import type { Logger, Metrics } from '@sluice/runtime/telemetry';
import { historyErrors } from './errors.ts';
import type { historyMetrics } from './metrics.ts';

/** Background work that proceeds in steps. A step can be interrupted or repeated, and other processes can run the same task. */
export interface Task {
  readonly name: string;
  /** The pause after a step that left no work. */
  readonly idleMs: number;
  /** Resolves to whether more work is waiting. */
  step(): Promise<boolean>;
  /** Called after that pause. Resolves as soon as there may be work. */
  wait?(): Promise<void>;
  close?(): Promise<void> | void;
}

export interface TaskContext {
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics<typeof historyMetrics>;
  readonly signal: AbortSignal;
}

const FIRST_RETRY_MS = 250;
const MAX_RETRY_MS = 10_000;

/** Repeats the task until `signal` aborts. A failure is logged once, counted and retried. */
export async function runTask(task: Task, { clock, log, metrics, signal }: TaskContext): Promise<void> {
  const labels = { task: task.name };
  let failure: string | undefined;
  let retryMs = FIRST_RETRY_MS;
  metrics.lastSuccess.set(labels, 0);
  while (!signal.aborted) {
    let pauseMs = retryMs;
    try {
      pauseMs = (await task.step()) ? 0 : task.idleMs;
      metrics.lastSuccess.set(labels, clock.now() / 1_000);
      if (failure !== undefined) log.info(labels, 'the task has resumed');
      failure = undefined;
      retryMs = FIRST_RETRY_MS;
    } catch (error) {
      const { code } = error instanceof CodedError ? error : historyErrors.unavailable;
      const message = describeError(error);
      metrics.failures.inc({ ...labels, code });
      if (message !== failure) log.error({ ...labels, code }, message);
      failure = message;
      retryMs = Math.min(retryMs * 2, MAX_RETRY_MS);
    }
    await pause(clock, pauseMs, signal).catch(() => undefined);
    if (failure === undefined && pauseMs > 0 && !signal.aborted) await task.wait?.();
  }
  await task.close?.();
}

/** Returns the message of an error together with that of its cause. */
export function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error instanceof AggregateError) return error.errors.map(describeError).join(', ');
  return error.cause === undefined ? error.message : `${error.message} (${describeError(error.cause)})`;
}
