import type { Clock } from '@sluice/runtime/clock';
import type { Logger, Metrics } from '@sluice/runtime/telemetry';
import type { historyMetrics } from './metrics.ts';
import type { Database } from './store/database.ts';
import { readStatus } from './store/status.ts';
import type { Task } from './task.ts';

/**
 * Exports the status as metrics. `serve` runs it too, so that the lag is reported while no `ingest` runs. With `log`,
 * it logs each new position, which shows the progress of a rebuild.
 */
export function monitorTask(
  database: Database,
  clock: Clock,
  metrics: Metrics<typeof historyMetrics>,
  log?: Logger,
): Task {
  let [logged, asOfMs]: [string, number | undefined] = ['', undefined];
  // The lag is calculated for each scrape, so it also grows while the database is unavailable.
  const collect = (): void => metrics.lag.set(asOfMs === undefined ? 0 : Math.max(0, clock.now() - asOfMs) / 1_000);
  Object.assign(metrics.lag, { collect });
  return {
    name: 'progress',
    idleMs: 5_000,
    step: async () => {
      const status = await readStatus(database.query);
      const { sequence: lastCommand, last, stops, gaps, restores, archived } = status;
      // The trade stream alone cannot tell a quiet market from a stall.
      asOfMs = lastCommand === undefined ? undefined : status.asOfMs;
      metrics.sequence.set(lastCommand ?? 0);
      metrics.stopped.reset();
      for (const { code } of stops) metrics.stopped.set({ code }, 1);
      metrics.gaps.set(gaps.length);
      metrics.restores.set(restores.length);
      metrics.archivedBefore.set(Math.max(0, ...Object.values(archived).map(({ before_ms }) => before_ms)) / 1_000);
      const position = `${last.trades} ${lastCommand}`;
      if (position !== logged) log?.info({ lastTrade: last.trades, lastCommand }, 'ingested');
      logged = position;
      return false;
    },
  };
}
