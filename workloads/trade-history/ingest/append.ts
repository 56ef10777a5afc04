import { CodedError } from '@sluice/kit';
import type { AccountEvent, EventBatch } from '@sluice/order-book/streams';
import { historyErrors } from '../errors.ts';
import { addTransfers, addUndoneTransfers } from '../ledger/transfers.ts';
import { addToCandles } from '../store/candles.ts';
import { saveState, type Writer } from '../store/database.ts';
import { type AcceptedGaps, type Gap, recordGap, requireAccepted } from '../store/gaps.ts';
import { addPartitions } from '../store/partitions.ts';
import { applyFills } from '../store/positions.ts';
import type { State, TradeRow } from '../store/schema.ts';
import { claimSymbols } from '../store/symbols.ts';
import { type Progress, planBatch } from './plan.ts';
import { rowsOf } from './rows.ts';

// These functions run within `Database.update`, and reject with SLUICE_HISTORY_GAP or SLUICE_HISTORY_DIFFERS.

export interface AppendOptions {
  readonly accepted: AcceptedGaps;
  /** Whether a trade stream can deliver the trades of missing commands. Otherwise they are accepted along with them. */
  readonly hasTradeStream: boolean;
}

/** Selects the rows of one COPY through the index on their IDs, in the partitions of their times. */
const JUST_COPIED = 'id BETWEEN $1 AND $2 AND time_ms BETWEEN $3 AND $4 AND symbol = ANY($5)';

function rangeOf(rows: readonly Pick<TradeRow, 'id' | 'time_ms'>[], own: ReadonlySet<string>): unknown[] {
  const times = rows.map(({ time_ms }) => time_ms);
  const [first, last] = [times.reduce((a, b) => Math.min(a, b)), times.reduce((a, b) => Math.max(a, b))];
  return [rows[0]?.id, rows.at(-1)?.id, first, last, [...own]];
}

/** Stores the new events of batches that are all on one timeline. Returns the changes to the state, which it does not save. */
export async function appendEvents(
  writer: Writer,
  state: State,
  batches: readonly EventBatch[],
  { accepted, hasTradeStream }: AppendOptions,
): Promise<Partial<State>> {
  let progress: Progress = state;
  let mayLackTrades = state.skipped === 'missing';
  const added: (readonly AccountEvent[])[] = [];
  for (const batch of batches) {
    const plan = planBatch(progress, batch);
    if (plan.gap !== undefined) await recordGap(writer, requireAccepted(plan.gap, accepted));
    if (state.shard === 0) {
      await addUndoneTransfers(writer, plan.undone);
      await addTransfers(writer, plan.transfers);
    }
    mayLackTrades ||= plan.gap !== undefined;
    added.push(plan.events);
    progress = plan.progress;
  }
  const events = added.flat();
  const listed = batches.findLast(({ symbols }) => symbols !== undefined)?.symbols ?? [];
  const own = await claimSymbols(writer, state, [...listed, ...events.map(({ order }) => order.symbol)]);
  const { trades, fills, orders } = rowsOf(events, state.last_order + 1, (symbol) => own.has(symbol));
  await addPartitions(
    writer,
    [...trades, ...fills, ...orders].map(({ time_ms }) => time_ms),
  );
  const onGap = async (gap: Gap): Promise<void> => {
    // Otherwise the numbers belong to trades that a restore has undone.
    if (mayLackTrades) await recordGap(writer, hasTradeStream ? requireAccepted(gap, accepted) : gap);
  };
  const tradeChanges = await storeTrades(writer, state, trades, own, onGap);
  await writer.copy('fills', fills);
  if (fills.length > 0) await applyFills(writer, '+', JUST_COPIED, ...rangeOf(fills, own));
  await writer.copy('orders', orders);
  const timeline = Number(batches[0]?.lastRestore?.sequence ?? 0);
  const isNewest = trades.length > 0 && timeline === (state.restores.at(-1)?.sequence ?? 0);
  return {
    ...progress,
    ...tradeChanges,
    ...(isNewest && { trade_timeline: timeline }),
    last_order: state.last_order + events.length,
  };
}

/** A trade from the trade stream, with the sequence number of the last restore in place before it, or 0. */
export interface StreamedTrade {
  readonly row: TradeRow;
  readonly timeline: number;
}

/** Stores the new trades of the trade stream. They name no command, so only account events can take them across a restore. */
export async function appendTrades(
  writer: Writer,
  state: State,
  trades: readonly StreamedTrade[],
  accepted: AcceptedGaps,
): Promise<void> {
  const timeline = state.trade_timeline ?? trades[0]?.timeline ?? 0;
  if (timeline === AWAITING_EVENTS) return;
  const rows = trades.filter((trade) => trade.timeline === timeline).map(({ row }) => row);
  const later = trades.find((trade) => trade.timeline > timeline && trade.row.id > state.last_trade);
  if (later !== undefined) {
    const message = `The order book was restored in place before trade ${later.row.id}, and the trade stream does not show which trades that undid. Ingest the account events or the backups, or use a new --schema.`;
    throw new CodedError(historyErrors.differs, message);
  }
  const own = await claimSymbols(
    writer,
    state,
    rows.map(({ symbol }) => symbol),
  );
  await addPartitions(
    writer,
    rows.flatMap(({ id, time_ms }) => (id > state.last_trade ? time_ms : [])),
  );
  const changes = await storeTrades(writer, state, rows, own, (gap) =>
    recordGap(writer, requireAccepted(gap, accepted)),
  );
  await saveState(writer, state, { ...changes, trade_timeline: timeline });
}

/** The `trade_timeline` from a restore in place until the account events have delivered a trade of the new timeline. */
export const AWAITING_EVENTS = -1;

/** Stores the trades that follow the last one, and compares the others with the stored ones. */
async function storeTrades(
  writer: Writer,
  state: State,
  trades: readonly TradeRow[],
  own: ReadonlySet<string>,
  onGap: (gap: Gap) => Promise<void>,
): Promise<Partial<State>> {
  await compare(
    writer,
    trades.filter(({ id }) => id <= state.last_trade),
  );
  const added: TradeRow[] = [];
  for (const trade of trades) {
    const next = (added.at(-1)?.id ?? state.last_trade) + 1;
    if (trade.id > next) await onGap({ kind: 'trades', first: next, last: trade.id - 1 });
    if (trade.id >= next) added.push(trade);
  }
  const [last, rows] = [added.at(-1), added.filter(({ symbol }) => own.has(symbol))];
  await writer.copy('trades', rows);
  if (rows.length > 0) await addToCandles(writer, JUST_COPIED, ...rangeOf(rows, own));
  return last === undefined ? {} : { last_trade: last.id, last_trade_ms: last.time_ms };
}

async function compare(writer: Writer, trades: readonly TradeRow[]): Promise<void> {
  if (trades.length === 0) return;
  const [other] = await writer<{ id: number }>(
    `SELECT id FROM json_populate_recordset(NULL::history.trades, $1) AS given
     WHERE (SELECT stored <> given FROM history.trades AS stored WHERE id = given.id) LIMIT 1`,
    JSON.stringify(trades),
  );
  if (other === undefined) return;
  const message = `Trade ${other.id} differs from the stored trade with that number. If the order book has lost data, run "sluice-history rewind". Otherwise use a new --schema.`;
  throw new CodedError(historyErrors.differs, message);
}
