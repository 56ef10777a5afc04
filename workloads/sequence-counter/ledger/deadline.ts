import type { Clock } from '@sluice/runtime/clock';
import { deadlineSignal, unlessAborted } from '@sluice/runtime/kube';

/** Runs `call` with a signal that also aborts after the timeout. Rejects when it does, even if `call` ignores it. */
export async function withDeadline<T>(
  clock: Clock,
  limit: Parameters<typeof deadlineSignal>[1],
  call: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const { signal, dispose } = deadlineSignal(clock, limit);
  try {
    return await unlessAborted(call(signal), signal);
  } finally {
    dispose();
  }
}
