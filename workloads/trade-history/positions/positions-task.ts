import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '@sluice/runtime/clock';
import { type Database, insert } from '../store/database.ts';
import { lastFillOf, type State } from '../store/schema.ts';
import type { Task } from '../task.ts';
import { bringUpTo, readHoldings } from './position.ts';
import { type Coverage, continues, type PositionStore } from './position-store.ts';

const TRADES_PER_STEP = 5_000;
/** Positions are written to PostgreSQL after this time, or after this many trades. */
export const WRITE_BEHIND_MS = 10_000;
const WRITE_BEHIND_TRADES = 50_000;

const IF_NEWER = `ON CONFLICT (account) DO UPDATE SET last_trade = excluded.last_trade, symbols = excluded.symbols
  WHERE positions.last_trade < excluded.last_trade`;

/** Adds new fills to the positions in Redis, and writes those behind to PostgreSQL. Redis can lose its data at any time. */
export class PositionsTask implements Task {
  readonly name = 'positions';
  readonly idleMs = 250;
  private readonly database: Database;
  private readonly store: PositionStore;
  private readonly clock: Clock;
  private writtenMs: number;

  constructor(database: Database, store: PositionStore, clock: Clock) {
    this.database = database;
    this.store = store;
    this.clock = clock;
    this.writtenMs = clock.monotonic();
  }

  async step(): Promise<boolean> {
    const state = await this.database.state();
    const { coverage } = await this.store.read(state, []);
    if (coverage !== undefined && !continues(coverage, state)) await this.store.clear(state, coverage);
    else if (coverage !== undefined && this.isDue(coverage.last - state.last_position_trade))
      await this.writeBehind(state, coverage);
    else if (coverage?.last !== state.last_fill_trade) await this.advance(state, coverage);
    else return false;
    return true;
  }

  close(): void {
    this.store.close();
  }

  private isDue(unwritten: number): boolean {
    return (
      unwritten >= WRITE_BEHIND_TRADES || (unwritten > 0 && this.clock.monotonic() - this.writtenMs >= WRITE_BEHIND_MS)
    );
  }

  private async advance(state: State, expected: Coverage | undefined): Promise<void> {
    const { query } = this.database;
    const { after = state.last_position_trade, last: from = after } = expected ?? {};
    const last = Math.min(state.last_fill_trade, from + TRADES_PER_STEP);
    const accounts = await this.accountsBetween(from, last);
    const { holdings } = await this.store.read(state, accounts);
    const found = new Set(holdings.map(({ account }) => account));
    const missing = accounts.filter((account) => !found.has(account));
    const updated = await bringUpTo(query, [...holdings, ...(await readHoldings(query, missing))], last);
    // The reads above are valid only if the database has not lost these fills in the meantime.
    if ((await this.database.state()).last_fill_trade < last) return;
    await this.store.write(state, expected, { after, last }, updated);
  }

  private async writeBehind(state: State, expected: Coverage): Promise<void> {
    const accounts = await this.accountsBetween(state.last_position_trade, expected.last);
    const { coverage, holdings } = await this.store.read(state, accounts);
    if (!isDeepStrictEqual(coverage, expected)) return;
    await this.database.update(async (query, current) => {
      if (current.last_position_trade !== state.last_position_trade || !continues(expected, current)) return;
      await insert(query, 'positions', holdings, IF_NEWER);
      await query('UPDATE history.state SET last_position_trade = $1', expected.last);
    });
    this.writtenMs = this.clock.monotonic();
  }

  private async accountsBetween(after: number, last: number): Promise<string[]> {
    const statement = 'SELECT DISTINCT account FROM history.fills WHERE id > $1 AND id <= $2';
    const rows = await this.database.query<{ account: string }>(statement, lastFillOf(after), lastFillOf(last));
    return rows.map(({ account }) => account);
  }
}
