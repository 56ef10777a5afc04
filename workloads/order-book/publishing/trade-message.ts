import { propertiesOf } from '@sluice/contract';
import type { SymbolConfig } from '../exchange/command.ts';
import { DecimalStep } from '../exchange/decimal.ts';
import type { RestoreMark } from '../exchange/exchange.ts';
import { AUCTION_TRADE } from '../matching/auction.ts';
import { BUY } from '../matching/book.ts';
import type { OutboxTrade } from './outbox-reader.ts';

/** A trade as the broker's consumers receive it. Amounts are decimal strings, and 64-bit numbers are strings. */
export interface PublishedTrade {
  /**
   * The trade number, which counts from 1 across all symbols. A consumer that has seen trade n skips numbers up to n.
   * The next is n + 1, unless `lastRestore` changes.
   */
  readonly number: string;
  readonly symbol: string;
  /** The trade's sequence number within its symbol, which has gaps only where `lastRestore` changes. */
  readonly sequence: string;
  readonly price: string;
  readonly quantity: string;
  /** The side of the taker order. It is `none` for an auction trade, in which `makerOrderId` is the buy order. */
  readonly takerSide: 'buy' | 'sell' | 'none';
  readonly makerOrderId: string;
  readonly takerOrderId: string;
  readonly time: string;
  /** The last restore in place or unplanned promotion before the trade. A change tells a consumer that earlier trades may have been undone. */
  readonly lastRestore?: RestoreView;
}

export type RestoreView = Readonly<Record<keyof RestoreMark, string>>;

export function restoreView(mark: RestoreMark | undefined): RestoreView | undefined {
  return mark && { sequence: String(mark.sequence), toSequence: String(mark.toSequence) };
}

/** Converts a trade from the outbox into the message for consumers. */
export type TradeView = (number: number, stored: OutboxTrade) => PublishedTrade;

/**
 * Returns a view that formats trades in the units of their symbols. `symbols` must be in the order in which they were
 * added to the book.
 */
export function createTradeView(symbols: readonly SymbolConfig[], restore?: RestoreMark): TradeView {
  const lastRestore = restoreView(restore);
  const steps = symbols.map(({ name, tickSize, lotSize }) => {
    return { name, tick: new DecimalStep(tickSize), lot: new DecimalStep(lotSize) };
  });
  return (number, { symbol, trade }) => {
    const known = steps[symbol];
    if (known === undefined) throw new Error(`trade ${number} refers to the unknown symbol index ${symbol}`);
    return {
      number: String(number),
      symbol: known.name,
      sequence: String(trade.sequence),
      price: known.tick.format(trade.price),
      quantity: known.lot.format(trade.quantity),
      takerSide: trade.takerSide === AUCTION_TRADE ? 'none' : trade.takerSide === BUY ? 'buy' : 'sell',
      makerOrderId: String(trade.makerId),
      takerOrderId: String(trade.takerId),
      time: new Date(trade.timeMs).toISOString(),
      ...(lastRestore !== undefined && { lastRestore }),
    };
  };
}

/** The fields that must be equal in two messages about the same trade. A later version may add others. */
const IDENTITY_FIELDS = [
  'number',
  'symbol',
  'sequence',
  'price',
  'quantity',
  'makerOrderId',
  'takerOrderId',
  'time',
] as const;

export function isSameTrade(a: PublishedTrade, b: PublishedTrade): boolean {
  return IDENTITY_FIELDS.every((field) => a[field] === b[field]);
}

/** Returns `value` as a trade, or undefined if it is not a valid trade message. */
export function parseTrade(value: unknown): PublishedTrade | undefined {
  const fields = propertiesOf(value);
  const hasIdentity = IDENTITY_FIELDS.every((field) => typeof fields[field] === 'string');
  return hasIdentity && /^[1-9]\d{0,15}$/.test(String(fields.number)) ? (value as PublishedTrade) : undefined;
}
