import type { AccountEvent, EventFill, PublishedTrade } from '@sluice/order-book/streams';
import { type FillRow, lastFillOf, type OrderRow, storedAccount, type TradeRow } from '../store/schema.ts';
import { isSecondFill } from './plan.ts';

export interface EventRows {
  readonly trades: TradeRow[];
  readonly fills: FillRow[];
  readonly orders: OrderRow[];
}

/** Converts events to rows. The event at index i gives its order row the ID `firstId + i`. */
export function rowsOf(events: readonly AccountEvent[], firstId: number, owns: (symbol: string) => boolean): EventRows {
  const rows: EventRows = { trades: [], fills: [], orders: [] };
  const timeOf = cachedParse();
  // A rewind goes to the end of a command, so it needs only the last state of each order in that command.
  let seen = { sequence: '', orders: new Set<string>() };
  for (let at = events.length - 1; at >= 0; at--) {
    const event = events[at] as AccountEvent;
    const { order, fill, sequence } = event;
    if (fill !== undefined && isSecondFill(event)) rows.trades.push(tradeOf(event, fill, timeOf(event.time)));
    if (!owns(order.symbol)) continue;
    if (fill !== undefined) rows.fills.push(fillOf(event, fill, timeOf(event.time)));
    if (sequence !== seen.sequence) seen = { sequence, orders: new Set() };
    if (seen.orders.has(order.id) || (order.status !== 'open' && event.type !== 'closed')) continue;
    seen.orders.add(order.id);
    const timeMs = timeOf(event.time);
    rows.orders.push({
      id: firstId + at,
      account: storedAccount(event.account),
      symbol: order.symbol,
      order_id: Number(order.id),
      status: order.status,
      created_ms: order.createdTime === event.time ? timeMs : Date.parse(order.createdTime),
      time_ms: timeMs,
      native: JSON.stringify(order),
      binance: null,
      command: Number(sequence),
      client_order_id: order.clientOrderId ?? null,
    });
  }
  for (const table of Object.values(rows)) table.reverse();
  return rows;
}

function cachedParse(): (time: string) => number {
  let last = { time: '', ms: 0 };
  return (time) => {
    if (time !== last.time) last = { time, ms: Date.parse(time) };
    return last.ms;
  };
}

function fillOf(event: AccountEvent, fill: EventFill, timeMs: number): FillRow {
  const { settlement } = fill;
  return {
    id: lastFillOf(Number(fill.tradeNumber)) - (isSecondFill(event) ? 0 : 1),
    account: storedAccount(event.account),
    symbol: event.order.symbol,
    sequence: Number(fill.tradeSequence),
    order_id: Number(event.order.id),
    side: event.order.side,
    liquidity: fill.liquidity,
    price: fill.price,
    quantity: fill.quantity,
    time_ms: timeMs,
    command: Number(event.sequence),
    fee: fill.fee ?? null,
    fee_asset: fill.feeAsset ?? null,
    paid_asset: settlement?.paidAsset ?? null,
    paid_balance: settlement?.paidBalance ?? null,
    received_balance: settlement?.receivedBalance ?? null,
    fee_account: settlement?.feeAccount === undefined ? null : storedAccount(settlement.feeAccount),
    fee_account_balance: settlement?.feeAccountBalance ?? null,
  };
}

function tradeOf({ order }: AccountEvent, fill: EventFill, timeMs: number): TradeRow {
  return {
    id: Number(fill.tradeNumber),
    symbol: order.symbol,
    sequence: Number(fill.tradeSequence),
    price: fill.price,
    quantity: fill.quantity,
    taker_side: fill.liquidity === 'auction' ? 'none' : order.side,
    maker_order_id: Number(fill.otherOrderId),
    taker_order_id: Number(order.id),
    time_ms: timeMs,
  };
}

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
