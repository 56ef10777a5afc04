import { systemClock } from '../../../operator/runtime/clock.ts';
import { layout } from './layout.ts';
import { type LockOptions, takeLock } from './lock.ts';
import { createProgress, lineOutput } from './progress.ts';
import { goProblems, requireNone } from './requirements.ts';
import { runSteps, type Step, stepsToDo } from './steps.ts';

const LOCK_WAIT_MS = 30 * 60_000;

/** Runs the steps that are not cached, while holding `lock`. Takes no lock if all are cached. */
export async function buildTools(steps: readonly Step[], lock: Omit<LockOptions, 'waitMs'>): Promise<void> {
  const { stamps, logs } = layout();
  if ((await stepsToDo(steps, stamps)).length === 0) return;
  const release = await takeLock(systemClock, { ...lock, waitMs: LOCK_WAIT_MS });
  try {
    if (steps.some(({ lane }) => lane === 'compile')) requireNone(await goProblems());
    const progress = createProgress(systemClock, lineOutput(lock.report));
    await runSteps(systemClock, steps, { stamps, logs, progress, signal: new AbortController().signal });
  } finally {
    await release();
  }
}
