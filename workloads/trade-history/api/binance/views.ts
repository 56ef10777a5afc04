import { multiplyDecimals } from '@sluice/contract';
import { padAmount as amount, assetsOf, binanceName } from '@sluice/order-book/api';
import type { Summary, Ticker } from '../../store/candles.ts';
import type { FillRow, TradeRow } from '../../store/schema.ts';

function executionView({ sequence, price, quantity, time_ms }: TradeRow | FillRow): object {
  const quoteQty = amount(multiplyDecimals(price, quantity));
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
    commission: fill.fee === null ? '0' : amount(fill.fee),
    commissionAsset: fill.fee_asset ?? assetsOf(fill.symbol).quote,
    isBuyer: fill.side === 'buy',
    isMaker: fill.liquidity !== 'taker',
  };
}

export function klineView(candle: Summary): unknown[] {
  const prices = [candle.open, candle.high, candle.low, candle.close].map((one) => amount(one));
  const takerBuys = [candle.taker_buy_volume, candle.taker_buy_value].map((one) => amount(one));
  const { start_ms, end_ms, volume, value, trades } = candle;
  return [start_ms, ...prices, amount(volume), end_ms - 1, amount(value), trades, ...takerBuys, '0'];
}

export function tickerView(
  symbol: string,
  ticker: Ticker & { readonly previousClose: string },
  nowMs: number,
  isMini: boolean,
): object {
  return {
    symbol: binanceName(symbol),
    ...(!isMini && {
      priceChange: ticker.change,
      priceChangePercent: ticker.change_percent,
      weightedAvgPrice: amount(ticker.average),
      prevClosePrice: amount(ticker.previousClose),
    }),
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
