import { createScreen } from '../../../cli/screen/screen.ts';
import { systemClock } from '../../../operator/runtime/clock.ts';
import { ensureGo } from './from-source/go-toolchain.ts';
import { layout } from './layout.ts';
import { type LockOptions, takeLock } from './lock.ts';
import { runSteps, type Step, stepsToDo } from './steps.ts';

const LOCK_WAIT_MS = 30 * 60_000;

/** Runs the steps that are not cached, while holding `lock`. Takes no lock if all are cached. */
export async function buildTools(steps: readonly Step[], lock: Omit<LockOptions, 'waitMs'>): Promise<void> {
  const { stamps, logs } = layout();
  if ((await stepsToDo(steps, stamps)).length === 0) return;
  const release = await takeLock(systemClock, { ...lock, waitMs: LOCK_WAIT_MS });
  try {
    if (steps.some(({ lane }) => lane === 'compile')) await ensureGo(lock.report);
    const screen = createScreen(systemClock, { write: (text) => lock.report(text.trimEnd()) });
    await runSteps(steps, { stamps, logs, screen, signal: new AbortController().signal });
  } finally {
    await release();
  }
}
