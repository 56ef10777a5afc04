import { listedOrderView } from '../../order-book/api/binance/views.ts';
import { orderView } from '../../order-book/api/rest/views.ts';
import { applyWithin } from '../../order-book/backup/limit.ts';
import type { Exchange } from '../../order-book/exchange/exchange.ts';
import type { Market } from '../../order-book/exchange/market.ts';
import type { Order } from '../../order-book/exchange/order.ts';
import type { Trade } from '../../order-book/exchange/trade.ts';
import type { Frame } from '../../order-book/log/journal/frame.ts';
import { BUY } from '../../order-book/matching/book.ts';
import { tradesOf } from '../../order-book/publishing/outbox.ts';
import { createTradeView, type TradeView } from '../../order-book/publishing/trade-message.ts';
import { type FillRow, lastFillOf, type OrderRow, storedAccount, type TradeRow } from '../store/schema.ts';
import { tradeRowOf } from '../store/trades.ts';

/** What the commands after `afterCommand` caused. */
export interface Effects {
  readonly afterCommand: number;
  readonly symbols: string[];
  readonly trades: TradeRow[];
  readonly fills: FillRow[];
  /** `command` is the last command of the frame in which the order closed. */
  readonly orders: (Omit<OrderRow, 'id'> & { readonly command: number })[];
}

/** Applies commands to a copy of the order book, and records their effects. It performs no I/O. */
export class Replay {
  /** The effects since the last call of `clear`. */
  effects: Effects;
  lastTrade: number;
  private readonly exchange: Exchange;
  private view: TradeView | undefined;
  /** The engine can report a closed order more than once. */
  private readonly closed = new Map<number, Order>();

  constructor(exchange: Exchange) {
    this.exchange = exchange;
    this.lastTrade = tradesOf(exchange);
    this.effects = { ...this.noEffects(), symbols: [...exchange.markets.keys()] };
    exchange.listeners.push({
      trade: (market, trade) => this.recordTrade(market, trade),
      order: (order) => {
        if (order.status !== 'open') this.closed.set(order.id, order);
      },
      market: ({ config }) => {
        this.effects.symbols.push(config.name);
        this.view = undefined;
      },
    });
  }

  get lastCommand(): number {
    return this.exchange.sequence;
  }

  apply(frame: Frame): void {
    applyWithin(this.exchange, frame, {});
    for (const order of this.closed.values()) this.recordOrder(order);
    this.closed.clear();
  }

  clear(): void {
    this.effects = this.noEffects();
  }

  private noEffects(): Effects {
    return { afterCommand: this.lastCommand, symbols: [], trades: [], fills: [], orders: [] };
  }

  private recordTrade(market: Market, trade: Trade): void {
    this.view ??= createTradeView(Array.from(this.exchange.markets.values(), ({ config }) => config));
    const row = tradeRowOf(this.view(++this.lastTrade, { symbol: market.number, trade }));
    this.effects.trades.push(row);
    this.effects.fills.push(this.fillOf(row, 'maker'), this.fillOf(row, 'taker'));
  }

  private fillOf(trade: TradeRow, role: 'maker' | 'taker'): FillRow {
    const { id, symbol, sequence, price, quantity, time_ms } = trade;
    // The book evicts closed orders only between commands.
    const order = this.exchange.orders.get(trade[`${role}_order_id`]);
    if (order === undefined) throw new Error(`the ${role} of trade ${id} does not exist`);
    return {
      id: lastFillOf(id) - (role === 'maker' ? 1 : 0),
      account: storedAccount(order.account),
      order_id: order.id,
      side: order.side === BUY ? 'buy' : 'sell',
      liquidity: trade.taker_side === 'none' ? 'auction' : role,
      symbol,
      sequence,
      price,
      quantity,
      time_ms,
    };
  }

  private recordOrder(order: Order): void {
    this.effects.orders.push({
      command: this.lastCommand,
      account: storedAccount(order.account),
      symbol: order.market.config.name,
      order_id: order.id,
      status: order.status,
      created_ms: order.createdMs,
      time_ms: order.updatedMs,
      native: JSON.stringify(orderView(order)),
      binance: JSON.stringify(listedOrderView(this.exchange, order)),
    });
  }
}
