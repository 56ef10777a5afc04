import { CodedError } from '@sluice/kit';
import { historyErrors } from '../errors.ts';
import { undoTransfersAfter } from '../ledger/transfers.ts';
import { countUnstoredTradesSince, rebuildCandlesSince } from '../store/candles.ts';
import { type Database, saveState } from '../store/database.ts';
import { applyFills } from '../store/positions.ts';
import type { Query } from '../store/query.ts';
import { type Restore, type State, tradeOfFill } from '../store/schema.ts';
import { readStatus } from '../store/status.ts';
import { withRestore } from '../store/timelines.ts';
import { AWAITING_EVENTS } from './append.ts';

export interface Rewound {
  readonly sequence: number;
  readonly trades: number;
}

/** Records a restore in place, and removes what it has undone. Rejects with SLUICE_HISTORY_ARCHIVED. */
export function applyRestore(database: Database, restore: Restore): Promise<void> {
  return database.updateAll(async (query, states) => {
    const known = states[0]?.restores ?? [];
    if (known.some(({ sequence }) => sequence === restore.sequence)) return;
    const { restores, fork } = withRestore(known, restore);
    const last = Math.max(...states.map(({ last_command }) => last_command ?? 0));
    // A history that began after the restore has never stored the undone commands.
    if (last > 0 && last < restore.sequence) {
      await rewindShards(query, states, fork);
      await query('UPDATE history.state SET trade_timeline = $1, rewinds = rewinds + 1', AWAITING_EVENTS);
    }
    await query('UPDATE history.state SET restores = $1', JSON.stringify(restores));
  });
}

/**
 * Deletes everything after command `toSequence`. Without one, it goes to the fork point that ingest has found, or else
 * deletes only the trades that no account event confirms. Rejects with SLUICE_HISTORY_ARCHIVED.
 */
export function rewind(database: Database, toSequence?: number): Promise<Rewound> {
  return database.updateAll(async (query, states) => {
    if (states.some(({ last_command }) => last_command === null)) throw new CodedError(historyErrors.noAccounts);
    const forks = states.flatMap(({ stops }) => Object.values(stops).flatMap(({ fork }) => fork ?? []));
    await query('UPDATE history.state SET rewinds = rewinds + 1');
    return rewindShards(
      query,
      states,
      toSequence ?? (forks.length > 0 ? Math.max(...forks) : Number.POSITIVE_INFINITY),
    );
  });
}

/** Changes the number of shards. They must all be at one position for that, so those that are ahead are rewound. */
export function reshard(database: Database, shards: number): Promise<void> {
  return database.updateAll(async (query, states) => {
    if (states.length === shards) return;
    if (states.length > 1) await rewindShards(query, states, Number.POSITIVE_INFINITY);
    await query('DELETE FROM history.state WHERE shard > 0');
    await query("UPDATE history.state SET shards = $1, stops = '{}'", shards);
    await query(
      `INSERT INTO history.state SELECT copy.* FROM history.state, generate_series(1, shards - 1) AS number,
         jsonb_populate_record(state, jsonb_build_object('shard', number)) AS copy`,
    );
  });
}

/** Brings all shards to command `wanted`, or to the last one that they have all stored. */
async function rewindShards(query: Query, states: readonly State[], wanted: number): Promise<Rewound> {
  const least = (of: (state: State) => number): number => Math.min(...states.map(of));
  const most = (of: (state: State) => number): number => Math.max(...states.map(of));
  const sequence = Math.min(
    wanted,
    least(({ last_command }) => last_command ?? 0),
  );
  const limit = most(({ rewind_limit }) => rewind_limit);
  if (sequence < limit) {
    const message = `The history cannot go back to command ${sequence}: its rows up to command ${limit} are archived or were written by an earlier version. Nothing was deleted. Rebuild the history with a new --schema.`;
    throw new CodedError(historyErrors.archived, message);
  }
  const { archived } = await readStatus(query);
  // IDs increase with the commands, so these queries read only the rows that are deleted.
  const lastOf = async (table: string): Promise<{ id: number; time_ms: number } | undefined> =>
    (
      await query<never>(
        `SELECT id, time_ms FROM history.${table} WHERE command <= $1 ORDER BY id DESC LIMIT 1`,
        sequence,
      )
    )[0];
  const [fill, order] = [await lastOf('fills'), await lastOf('orders')];
  const lastFill = fill?.id ?? archived.fills?.last ?? 0;
  await applyFills(query, '-', 'id > $1', lastFill);
  await query('DELETE FROM history.fills WHERE id > $1', lastFill);
  await query('DELETE FROM history.orders WHERE id > $1 AND command > $2', order?.id ?? 0, sequence);
  await undoTransfersAfter(query, sequence);
  const isMoved = ({ last_command, last_index }: State): boolean => (last_command ?? 0) > sequence || last_index > 0;
  const unmoved = states.find((state) => !isMoved(state));
  const lastFillTrade = unmoved?.last_fill_trade ?? tradeOfFill(lastFill);
  const lastTrade = unmoved?.last_command === null ? least(({ last_trade }) => last_trade) : lastFillTrade;
  const trades = await deleteTradesAfter(query, lastTrade);
  await query(
    "DELETE FROM history.gaps WHERE first > CASE kind WHEN 'trades' THEN $1::bigint ELSE $2::bigint END",
    lastTrade,
    sequence,
  );
  const asOfMs = unmoved?.as_of_ms ?? order?.time_ms ?? 0;
  for (const state of states) {
    await saveState(query, state, {
      last_command: unmoved?.last_command === null ? null : sequence,
      last_index: 0,
      entries_after: Math.min(state.entries_after, sequence),
      last_event: unmoved?.last_event ?? null,
      // The trades before the target may end with a gap.
      skipped: unmoved === undefined ? 'undone' : unmoved.skipped,
      last_fill_trade: lastFillTrade,
      last_trade: lastTrade,
      // IDs of orders are not reused, so that a client's cursor stays valid when the shards change.
      last_order: most(({ last_order }) => last_order),
      as_of_ms: asOfMs,
      last_trade_ms: Math.min(state.last_trade_ms, asOfMs),
      stops: Object.fromEntries(Object.entries(state.stops).map(([task, { fork: _, ...stop }]) => [task, stop])),
    });
  }
  return { sequence, trades };
}

async function deleteTradesAfter(query: Query, last: number): Promise<number> {
  const [deleted] = await query<{ count: number; since_ms: number }>(
    `WITH deleted AS (DELETE FROM history.trades WHERE id > $1 RETURNING time_ms)
     SELECT count(*), min(time_ms) AS since_ms FROM deleted HAVING count(*) > 0`,
    last,
  );
  if (deleted === undefined) return 0;
  const archived = (await countUnstoredTradesSince(query, deleted.since_ms)) - deleted.count;
  if (archived > 0) {
    const day = new Date(deleted.since_ms).toISOString().slice(0, 10);
    const message = `The candles from ${day} on cannot be recalculated, because ${archived} of their trades are archived. Nothing was deleted. Rebuild the history with a new --schema.`;
    throw new CodedError(historyErrors.archived, message);
  }
  await rebuildCandlesSince(query, deleted.since_ms);
  return deleted.count;
}
