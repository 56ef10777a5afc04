import { decimalText } from '@sluice/contract';
import type { DecimalStep } from '../../../exchange/decimal.ts';
import type { Trade } from '../../../exchange/trade.ts';
import { BUY } from '../../../matching/book.ts';

/** The trades of a period. Prices are in ticks, volumes in lots, and values in ticks × lots. */
export interface Candle {
  readonly firstSequence: number;
  readonly lastSequence: number;
  readonly trades: number;
  readonly open: number;
  readonly high: number;
  readonly low: number;
  readonly close: number;
  readonly volume: bigint;
  readonly value: bigint;
  readonly takerBuyVolume: bigint;
  readonly takerBuyValue: bigint;
}

export function candleOf({ sequence, price, quantity, takerSide }: Trade): Candle {
  const volume = BigInt(quantity);
  const value = volume * BigInt(price);
  return {
    firstSequence: sequence,
    lastSequence: sequence,
    trades: 1,
    open: price,
    high: price,
    low: price,
    close: price,
    volume,
    value,
    takerBuyVolume: takerSide === BUY ? volume : 0n,
    takerBuyValue: takerSide === BUY ? value : 0n,
  };
}

export function emptyCandle(price: number): Candle {
  const trade = { sequence: -1, price, quantity: 0, makerId: 0, takerId: 0, takerSide: BUY, timeMs: 0 };
  return { ...candleOf(trade), trades: 0 };
}

/** Sequence numbers decide the open and the close, because a new leader's clock can be behind. */
export function merge(a: Candle | undefined, b: Candle): Candle {
  if (a === undefined) return b;
  return {
    firstSequence: Math.min(a.firstSequence, b.firstSequence),
    lastSequence: Math.max(a.lastSequence, b.lastSequence),
    trades: a.trades + b.trades,
    open: a.firstSequence < b.firstSequence ? a.open : b.open,
    high: Math.max(a.high, b.high),
    low: Math.min(a.low, b.low),
    close: a.lastSequence > b.lastSequence ? a.close : b.close,
    volume: a.volume + b.volume,
    value: a.value + b.value,
    takerBuyVolume: a.takerBuyVolume + b.takerBuyVolume,
    takerBuyValue: a.takerBuyValue + b.takerBuyValue,
  };
}

/** Formats the volume-weighted average price with at least eight decimals, or the close if there are no trades. */
export function averagePriceText(tick: DecimalStep, { value, volume, close }: Candle): string {
  const scale = Math.max(8, tick.scale);
  const units = tick.units * 10n ** BigInt(scale - tick.scale);
  return volume === 0n ? quotientText(BigInt(close) * units, 1n, scale) : quotientText(value * units, volume, scale);
}

/** Formats a quotient in units of 10^-`scale`. It rounds half away from zero, like the trade history's PostgreSQL. */
export function quotientText(dividend: bigint, divisor: bigint, scale: number): string {
  const units = ((dividend < 0n ? -dividend : dividend) * 2n + divisor) / (divisor * 2n);
  return `${dividend < 0n && units > 0n ? '-' : ''}${decimalText(units, scale)}`;
}
