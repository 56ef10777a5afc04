import { type Clock, pause } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import { describeError } from '../task.ts';

const RETRY_MS = 2_000;

/**
 * Repeats `attempt` until it succeeds. Commands call it before they listen, so that a rollout with a wrong database
 * setting never becomes ready. A later outage does not affect readiness, because it would affect all pods at once.
 */
export async function waitForDatabase(attempt: () => Promise<unknown>, clock: Clock, log: Logger): Promise<void> {
  // PID 1 in a container ignores SIGTERM by default.
  const exit = (): void => process.exit(0);
  process.once('SIGTERM', exit);
  for (;;) {
    try {
      await attempt();
      break;
    } catch (error) {
      log.warn(
        { code: (error as { code?: string }).code },
        `waiting for the database, whose tables "sluice-history ingest" creates and migrates: ${describeError((error as Error).cause ?? error)}`,
      );
      await pause(clock, RETRY_MS);
    }
  }
  process.off('SIGTERM', exit);
}
