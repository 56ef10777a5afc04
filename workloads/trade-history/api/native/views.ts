import { multiplyDecimals, subtractDecimals } from '@sluice/contract';
import * as Type from 'typebox';
import type { Summary, Ticker } from '../../store/candles.ts';
import type { Position } from '../../store/positions.ts';
import { type FillRow, type TradeRow, tradeOfFill } from '../../store/schema.ts';
import type { Status } from '../../store/status.ts';

const text = (description: string): Type.TString => Type.String({ description });
const timeOf = (ms: number): string => new Date(ms).toISOString();

/** The fields of every response. */
export const freshnessFields = {
  asOf: Type.Object({
    sequence: text('The response reflects at least the commands up to this sequence number.'),
    timeline: text('The sequence number of the last restore in place, or 0.'),
    time: text('The response reflects every command that the order book had acknowledged by this time.'),
  }),
  complete: Type.Boolean({ description: 'False if the history has a gap, has stopped or has fallen behind.' }),
  stopped: Type.Optional(text('The code of the error that has stopped the history.')),
};

const execution = {
  number: text('The trade number, which counts across all symbols.'),
  symbol: text('The name of the symbol.'),
  sequence: text('The sequence number of the trade within its symbol.'),
  price: text('The price, as a decimal string.'),
  quantity: text('The quantity, as a decimal string.'),
  value: text('The price times the quantity.'),
  time: text('The time of the trade, in RFC 3339 format.'),
};

function executionView(
  number: number,
  { symbol, sequence, price, quantity, time_ms }: TradeRow | FillRow,
): Record<keyof typeof execution, string> {
  const value = multiplyDecimals(price, quantity);
  return { number: `${number}`, symbol, sequence: `${sequence}`, price, quantity, value, time: timeOf(time_ms) };
}

export const tradeSchema = Type.Object({ ...execution, takerSide: text('buy, sell, or none in an auction.') });

export function tradeView(row: TradeRow): Type.Static<typeof tradeSchema> {
  return { ...executionView(row.id, row), takerSide: row.taker_side };
}

export const fillSchema = Type.Object({
  ...execution,
  orderId: text("The ID of the account's order."),
  side: text('buy or sell.'),
  liquidity: text('maker, taker or auction.'),
  fee: Type.Optional(text('The fee that the account paid. Absent if the order book kept no balances.')),
  feeAsset: Type.Optional(text('The asset of the fee, which is the one that the account received.')),
});

export function fillView(row: FillRow): Type.Static<typeof fillSchema> {
  return {
    ...executionView(tradeOfFill(row.id), row),
    orderId: `${row.order_id}`,
    side: row.side,
    liquidity: row.liquidity,
    ...(row.fee !== null && row.fee_asset !== null && { fee: row.fee, feeAsset: row.fee_asset }),
  };
}

export const positionSchema = Type.Object({
  symbol: execution.symbol,
  quantity: text('The quantity bought minus the quantity sold, before fees.'),
  bought: text('The total quantity bought.'),
  sold: text('The total quantity sold.'),
  boughtValue: text('The total paid, in the quote asset.'),
  soldValue: text('The total received, in the quote asset, before fees.'),
});

export function positionView(position: Position): Type.Static<typeof positionSchema> {
  const { symbol, bought, sold, bought_value, sold_value } = position;
  return {
    symbol,
    quantity: subtractDecimals(bought, sold),
    bought,
    sold,
    boughtValue: bought_value,
    soldValue: sold_value,
  };
}

export const candleSchema = Type.Object({
  startTime: text('The start of the period.'),
  endTime: text('The start of the next period.'),
  open: text('The first price.'),
  high: text('The highest price.'),
  low: text('The lowest price.'),
  close: text('The last price.'),
  volume: text('The traded quantity.'),
  value: text('The traded value, in the quote asset.'),
  trades: Type.Integer({ description: 'The number of trades.' }),
});

export function candleView(candle: Summary): Type.Static<typeof candleSchema> {
  const { start_ms, end_ms, open, high, low, close, volume, value, trades } = candle;
  return { startTime: timeOf(start_ms), endTime: timeOf(end_ms), open, high, low, close, volume, value, trades };
}

export const recentCandleSchema = Type.Object({
  ...candleSchema.properties,
  firstSequence: text('The sequence number of the first trade within its symbol.'),
  lastSequence: text('The sequence number of the last trade within its symbol.'),
  takerBuyVolume: text('The quantity that takers bought.'),
  takerBuyValue: text('The value that takers bought, in the quote asset.'),
});

export function recentCandleView(candle: Summary): Type.Static<typeof recentCandleSchema> {
  return {
    ...candleView(candle),
    firstSequence: `${candle.first_sequence}`,
    lastSequence: `${candle.last_sequence}`,
    takerBuyVolume: candle.taker_buy_volume,
    takerBuyValue: candle.taker_buy_value,
  };
}

export const tickerSchema = Type.Object({
  ...candleSchema.properties,
  change: text('The last price minus the first price.'),
  averagePrice: text('The volume-weighted average price, rounded.'),
});

export function tickerView(ticker: Ticker): Type.Static<typeof tickerSchema> {
  return { ...candleView(ticker), change: ticker.change, averagePrice: ticker.average };
}

export const statusSchema = Type.Object({
  id: text('The ID of this history, which is also its directory in the archive.'),
  lastTrade: text('The number of the last trade in the trades, candles and tickers.'),
  lastAccountTrade: text('The number of the last trade in the fills and positions.'),
  lastCommand: text('The sequence number of the last command whose events are stored.'),
  gaps: Type.Array(
    Type.Object({
      kind: text('trades or commands.'),
      first: text('The first missing number.'),
      last: text('The last missing number.'),
    }),
    { description: 'The gaps that an administrator has accepted.' },
  ),
  restores: Type.Array(
    Type.Object({
      sequence: text('The sequence number of the restore.'),
      toSequence: text('The command that it went back to.'),
    }),
    { description: 'The restores in place that the history has followed.' },
  ),
});

export function statusView(status: Status): Type.Static<typeof statusSchema> {
  const { id, last, lastFillTrade, sequence, gaps, restores } = status;
  return {
    id,
    lastTrade: `${last.trades}`,
    lastAccountTrade: `${lastFillTrade}`,
    lastCommand: `${sequence ?? 0}`,
    restores: restores.map((one) => ({ sequence: `${one.sequence}`, toSequence: `${one.toSequence}` })),
    gaps: gaps.map(({ kind, first, last }) => ({ kind, first: `${first}`, last: `${last}` })),
  };
}
