import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { Database } from '../store/database.ts';
import type { State } from '../store/schema.ts';
import { describeError } from '../task.ts';
import { bringUpTo, type Holdings, type Position, readHoldings } from './position.ts';
import { continues, type PositionStore } from './position-store.ts';

/** Returns an account's positions, including at least every fill in `state`. */
export type PositionReader = (state: State, account: string) => Promise<readonly Position[]>;

/** Redis is not tried for this long after a failure, so that an unresponsive server delays few requests. */
const BYPASS_MS = 10_000;

/** Reads from Redis. While Redis is unavailable or behind, the same result is calculated in PostgreSQL. */
export function createPositionReader(
  { query }: Database,
  store: PositionStore | undefined,
  clock: Clock,
  log: Logger,
): PositionReader {
  let failedMs = Number.NEGATIVE_INFINITY;
  async function fromRedis(state: State, account: string): Promise<Holdings | undefined> {
    if (store === undefined || clock.monotonic() - failedMs < BYPASS_MS) return undefined;
    try {
      const {
        coverage,
        holdings: [found],
      } = await store.read(state, [account]);
      if (found === undefined || coverage === undefined || !continues(coverage, state)) return undefined;
      return { ...found, last_trade: Math.max(found.last_trade, coverage.last) };
    } catch (error) {
      failedMs = clock.monotonic();
      log.warn(`reading positions from PostgreSQL: ${describeError(error)}`);
      return undefined;
    }
  }
  return async (state, account) => {
    const found = await fromRedis(state, account);
    if (found?.last_trade === state.last_fill_trade) return found.symbols;
    const known = found === undefined ? await readHoldings(query, [account]) : [found];
    return (await bringUpTo(query, known, state.last_fill_trade)).flatMap(({ symbols }) => symbols);
  };
}
