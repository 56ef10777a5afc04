import { binanceName } from '../../../order-book/api/binance/symbols.ts';
import { assetsOf } from '../../../order-book/api/streams/assets.ts';
import type { Summary, Ticker } from '../../store/candles.ts';
import { add, multiply } from '../../store/decimal.ts';
import type { FillRow, TradeRow } from '../../store/schema.ts';

/** Pads an amount to the eight decimal places that Binance sends. */
const amount = (text: string): string => add(text, '0.00000000');

function executionView({ sequence, price, quantity, time_ms }: TradeRow | FillRow): object {
  const quoteQty = amount(multiply(price, quantity));
  return { id: sequence, price: amount(price), qty: amount(quantity), quoteQty, time: time_ms, isBestMatch: true };
}

export function tradeView(trade: TradeRow): object {
  return { ...executionView(trade), isBuyerMaker: trade.taker_side !== 'buy' };
}

/** Trades are not aggregated, so each entry is one trade. */
export function aggregateView({ sequence, price, quantity, time_ms, taker_side }: TradeRow): object {
  return {
    a: sequence,
    p: amount(price),
    q: amount(quantity),
    f: sequence,
    l: sequence,
    T: time_ms,
    m: taker_side !== 'buy',
    M: true,
  };
}

export function fillView(fill: FillRow): object {
  return {
    ...executionView(fill),
    symbol: binanceName(fill.symbol),
    orderId: fill.order_id,
    commission: '0',
    commissionAsset: assetsOf(fill.symbol).quote,
    isBuyer: fill.side === 'buy',
    isMaker: fill.liquidity !== 'taker',
  };
}

export function klineView({
  start_ms,
  end_ms,
  open,
  high,
  low,
  close,
  volume,
  value,
  trades,
  ...taker
}: Summary): unknown[] {
  const takerBuys = [taker.taker_buy_volume, taker.taker_buy_value].map(amount);
  return [
    start_ms,
    ...[open, high, low, close, volume].map(amount),
    end_ms - 1,
    amount(value),
    trades,
    ...takerBuys,
    '0',
  ];
}

export function tickerView(symbol: string, ticker: Ticker, nowMs: number): object {
  return {
    symbol: binanceName(symbol),
    priceChange: ticker.change,
    priceChangePercent: ticker.change_percent,
    weightedAvgPrice: amount(ticker.average),
    openPrice: amount(ticker.open),
    highPrice: amount(ticker.high),
    lowPrice: amount(ticker.low),
    lastPrice: amount(ticker.close),
    volume: amount(ticker.volume),
    quoteVolume: amount(ticker.value),
    openTime: ticker.start_ms,
    closeTime: nowMs,
    firstId: ticker.first_sequence,
    lastId: ticker.last_sequence,
    count: ticker.trades,
  };
}
