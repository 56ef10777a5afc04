import { CodedError } from '@sluice/kit';
import type { PublishedTrade } from '../../order-book/publishing/trade-message.ts';
import { historyErrors } from '../errors.ts';
import { addToCandles, countUnstoredTradesSince, rebuildCandlesSince } from './candles.ts';
import { type Database, insert, jsonBatches, type Query } from './database.ts';
import { type AcceptedGaps, type Gap, recordGap, requireAccepted } from './gaps.ts';
import type { State, TradeRow } from './schema.ts';
import { addSymbols } from './symbols.ts';

export function tradeRowOf({ number, symbol, sequence, price, quantity, ...trade }: PublishedTrade): TradeRow {
  return {
    id: Number(number),
    symbol,
    sequence: Number(sequence),
    price,
    quantity,
    taker_side: trade.takerSide,
    maker_order_id: Number(trade.makerOrderId),
    taker_order_id: Number(trade.takerOrderId),
    time_ms: Date.parse(trade.time),
  };
}

/** Sorts `trades` into those that follow trade `last` and those that repeat one, and finds the numbers that are skipped. */
function planAppend(
  last: number,
  trades: readonly TradeRow[],
): { added: TradeRow[]; repeated: TradeRow[]; gaps: Gap[] } {
  const plan: ReturnType<typeof planAppend> = { added: [], repeated: [], gaps: [] };
  for (const trade of trades) {
    const next = (plan.added.at(-1)?.id ?? last) + 1;
    if (trade.id > next) plan.gaps.push({ kind: 'trades', first: next, last: trade.id - 1 });
    (trade.id < next ? plan.repeated : plan.added).push(trade);
  }
  return plan;
}

/**
 * Stores the new trades and adds them to the candles, within `Database.update`. A trade that is already stored is
 * compared instead, so any number of readers can deliver it. Rejects with SLUICE_HISTORY_GAP or SLUICE_HISTORY_DIFFERS.
 */
export async function appendTrades(
  query: Query,
  state: State,
  trades: readonly TradeRow[],
  accepted: AcceptedGaps,
): Promise<void> {
  const { added, repeated, gaps } = planAppend(state.last_trade, trades);
  await compare(query, repeated);
  const last = added.at(-1);
  if (last === undefined) return;
  for (const gap of gaps) {
    requireAccepted(gap, accepted);
    await recordGap(query, gap);
  }
  await addSymbols(
    query,
    added.map(({ symbol }) => symbol),
  );
  await insert(query, 'trades', added);
  await addToCandles(query, state.last_trade, last.id);
  await query('UPDATE history.state SET last_trade = $1', last.id);
}

async function compare(query: Query, trades: readonly TradeRow[]): Promise<void> {
  for (const batch of jsonBatches(trades)) {
    const [other] = await query<{ id: number }>(
      `SELECT id FROM json_populate_recordset(NULL::history.trades, $1) AS given
       WHERE (SELECT stored <> given FROM history.trades AS stored WHERE id = given.id) LIMIT 1`,
      batch,
    );
    if (other === undefined) continue;
    const message = `Trade ${other.id} differs from the stored trade with that number. If the order book was restored from its newest backup, run "sluice-history rewind". Otherwise use a new --schema.`;
    throw new CodedError(historyErrors.differs, message);
  }
}

/** Deletes the trades that only the stream has delivered, and resolves to their count. Rejects with SLUICE_HISTORY_ARCHIVED. */
export function rewindTrades(database: Database): Promise<number> {
  return database.update(async (query, { last_command, last_fill_trade: last }) => {
    if (last_command === null) throw new CodedError(historyErrors.noAccounts);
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
    await query("DELETE FROM history.gaps WHERE kind = 'trades' AND first > $1", last);
    await query('UPDATE history.state SET last_trade = $1', last);
    return deleted.count;
  });
}
