import type { OrderChange } from '../../exchange/listener.ts';
import type { Market } from '../../exchange/market.ts';
import type { Order } from '../../exchange/order.ts';
import type { Trade } from '../../exchange/trade.ts';
import { AUCTION_TRADE } from '../../matching/auction.ts';
import { BUY, SELL, type Side } from '../../matching/book.ts';
import { sideName } from '../rest/views.ts';
import { isoTime } from './encode.ts';

/** An order as it appears in the local order books of the feed's subscribers. */
interface VisibleOrder {
  readonly side: Side;
  readonly price: number;
  /** The visible quantity in lots. Subscribers do not see an iceberg's hidden quantity. */
  lots: number;
  /** The order's total quantity, used to detect whether an amendment reduced it. */
  quantity: number;
}

/** A `match` message of the feed: a trade and its sequence number. It is encoded only when it is sent. */
export interface Match {
  readonly trade: Trade;
  readonly sequence: number;
}

/** The messages of one group commit. */
export interface OrderMessages {
  /** The feed's messages in order. `match` messages are objects, and all others are already encoded as text. */
  readonly messages: readonly (Match | string)[];
  readonly lastTrade: Trade | undefined;
  /** Which of the group commit's messages were dropped, because it had more events than the market data hub buffers. */
  readonly missed: Missed;
}

type Missed = 'none' | 'allButMatches' | 'all';

export type FindOrder = (id: number) => Order | undefined;

/**
 * Produces the `full` channel of one market. It converts order events to `received`, `open`, `match`, `change` and
 * `done` messages with consecutive sequence numbers. A subscriber that applies them to a level 3 snapshot has exactly
 * the order book's visible orders.
 *
 * Coinbase's feed cannot express every feature directly. An iceberg opens again with each portion. An order that loses
 * its time priority is done and opens again. An untriggered stop order is not shown. An auction trade first opens its
 * maker at the auction price.
 */
export class OrderFeed {
  /** Sequence number of the last message. */
  sequence: number;
  /** Sequence number of the last command that the messages up to `sequence` reflect. */
  private lastCommandSequence: number;
  private readonly market: Market;
  private readonly find: FindOrder;
  private readonly shown = new Map<number, VisibleOrder>();
  /** IDs of the stop orders that have been triggered and are not closed yet. */
  private readonly triggered = new Set<number>();
  private messages: (Match | string)[] = [];
  private lastTrade: Trade | undefined;
  private missed: Missed = 'none';

  /** `updateId` is the sequence number of the last command applied to the order book. */
  constructor(market: Market, find: FindOrder, sequence: number, updateId: number) {
    this.market = market;
    this.find = find;
    this.sequence = sequence;
    this.lastCommandSequence = updateId;
  }

  /**
   * Starts the feed from the currently resting orders. If the feed missed commands, it skips a sequence number so that
   * existing clients fetch a new snapshot. Otherwise it skips none: a process that wrote no command must not use
   * numbers that the next process in the same epoch will reuse.
   */
  start(updateId: number): void {
    if (updateId !== this.lastCommandSequence) this.sequence++;
    this.lastCommandSequence = updateId;
    for (const side of [BUY, SELL] as const) {
      this.market.eachOrder(side, (id, price, lots) => {
        this.shown.set(id, { side, price, lots, quantity: this.find(id)?.quantity ?? lots });
      });
    }
  }

  stop(): void {
    this.shown.clear();
    this.triggered.clear();
    this.clearMessages();
  }

  /**
   * Returns the messages since the last call, in order. `updateId` is the sequence number of the last applied command.
   */
  take(updateId: number): OrderMessages {
    const { messages, lastTrade, missed } = this;
    this.clearMessages();
    if (missed === 'none') {
      this.lastCommandSequence = updateId;
    } else {
      // The feed missed events, so its copy of the visible orders (`shown`) is stale. Restarting the feed rereads them
      // from the order book and skips a sequence number.
      this.stop();
      this.start(updateId);
    }
    return { messages, lastTrade, missed };
  }

  /**
   * Handles a group commit with too many order events to buffer. Drops all messages except matches until `take`
   * collects the messages.
   */
  missOrder(): void {
    if (this.missed !== 'none') return;
    this.missed = 'allButMatches';
    this.messages = this.messages.filter((message) => typeof message !== 'string');
  }

  /**
   * Handles a group commit with too many trades to buffer. Drops all messages and keeps only the latest trade until
   * `take` collects the messages.
   */
  missTrade(trade: Trade): void {
    if (this.missed !== 'all') this.messages = [];
    this.missed = 'all';
    this.lastTrade = trade;
  }

  trade(trade: Trade): void {
    this.lastTrade = trade;
    if (this.missed !== 'none') {
      this.match(trade);
      return;
    }
    const maker = this.known(trade.makerId);
    const taker = this.known(trade.takerId);
    if (trade.takerSide === AUCTION_TRADE) {
      this.auctionMatch(maker, trade);
    } else {
      // Send `open` for a maker that subscribers have not seen yet. It started resting during this command, but its
      // `rested` event arrives only when the command completes.
      if (!this.shown.has(maker.id)) this.open(maker, maker.price, this.portion(maker, trade.quantity));
      this.match(trade);
      this.afterMatch(maker, trade.quantity);
    }
    if (taker.status === 'filled') this.done(taker, 'filled');
    else this.shrink(taker, 'match');
  }

  order(order: Order, change: OrderChange): void {
    if (this.missed !== 'none') return;
    switch (change) {
      case 'accepted':
        if ((order.extra?.stopPrice ?? 0) === 0) this.received(order);
        return;
      case 'triggered':
        this.triggered.add(order.id);
        this.received(order);
        return;
      case 'rested':
        if (!this.shown.has(order.id)) this.open(order, order.price, this.portion(order));
        return;
      case 'replaced':
        this.replaced(order);
        return;
      case 'reduced':
        this.reduced(order);
        return;
      case 'cancelled':
        this.cancelled(order);
        return;
      default:
        // No message is needed: subscribers never saw a rejected order, and the `trade` method reports fills.
        return;
    }
  }

  /** Mirrors what subscribers do on a match: they subtract its size from the maker, and remove the maker at size 0. */
  private afterMatch(maker: Order, quantity: number): void {
    const shown = this.shown.get(maker.id);
    if (shown === undefined) throw new Error(`maker order ${maker.id} traded but is not open in the order feed`);
    shown.lots -= quantity;
    if (maker.status === 'filled') this.done(maker, 'filled');
    else if (shown.lots === 0) this.open(maker, shown.price, this.portion(maker));
  }

  /**
   * Reports an auction trade, which has its own price and can involve hidden quantity and orders that are not resting
   * yet.
   */
  private auctionMatch(maker: Order, trade: Trade): void {
    const before = this.shown.get(maker.id);
    if (before !== undefined) this.done(maker, 'canceled');
    this.open(maker, trade.price, trade.quantity);
    this.match(trade);
    this.shown.delete(maker.id);
    if (maker.status === 'filled') this.done(maker, 'filled');
    else if (before !== undefined) this.open(maker, before.price, Math.min(before.lots, openLots(maker)));
  }

  private replaced(order: Order): void {
    const shown = this.shown.get(order.id);
    if (shown === undefined) return;
    if (order.price === shown.price && order.quantity <= shown.quantity) this.shrink(order, 'modify_order');
    else this.done(order, 'canceled');
  }

  private reduced(order: Order): void {
    if (order.status === 'open') this.shrink(order, 'STP');
    else this.cancelled(order);
  }

  /** Reduces the visible quantity of a resting order to at most its remaining quantity. */
  private shrink(order: Order, reason: 'STP' | 'modify_order' | 'match'): void {
    const shown = this.shown.get(order.id);
    const lots = openLots(order);
    if (shown === undefined) return;
    shown.quantity = order.quantity;
    if (lots >= shown.lots) return;
    const old = shown.lots;
    shown.lots = lots;
    const { lot } = this.market;
    this.emit('change', order, {
      reason,
      price: this.market.tick.format(shown.price),
      old_size: lot.format(old),
      new_size: lot.format(lots),
    });
  }

  private cancelled(order: Order): void {
    const isWaitingStop =
      (order.extra?.stopPrice ?? 0) > 0 && !this.triggered.has(order.id) && !this.shown.has(order.id);
    if (!isWaitingStop) this.done(order, 'canceled');
  }

  private received(order: Order): void {
    const { tick, lot } = this.market;
    this.emit('received', order, {
      order_type: order.type,
      size: lot.format(openLots(order)),
      ...(order.type === 'limit' && { price: tick.format(order.price) }),
    });
  }

  private open(order: Order, price: number, lots: number): void {
    this.shown.set(order.id, { side: order.side, price, lots, quantity: order.quantity });
    const { tick, lot } = this.market;
    this.emit('open', order, { price: tick.format(price), remaining_size: lot.format(lots) });
  }

  private done(order: Order, reason: 'filled' | 'canceled'): void {
    const shown = this.shown.get(order.id);
    this.shown.delete(order.id);
    if (order.status !== 'open') this.triggered.delete(order.id);
    const { tick, lot } = this.market;
    const lots = reason === 'filled' ? 0 : (shown?.lots ?? order.quantity - order.filled);
    this.emit('done', order, {
      reason,
      ...(order.type === 'limit' && { price: tick.format(shown?.price ?? order.price) }),
      remaining_size: lot.format(lots),
    });
  }

  /** Returns the visible part of the order's open quantity. `more` adds back lots that were already deducted. */
  private portion(order: Order, more = 0): number {
    const open = openLots(order) + more;
    const peak = order.extra?.displayQuantity ?? 0;
    return peak > 0 ? Math.min(peak, open) : open;
  }

  private emit(type: string, order: Order, members: Readonly<Record<string, string>>): void {
    const time = isoTime(order.updatedMs);
    const { name } = this.market.config;
    const common = { time, product_id: name, order_id: String(order.id), side: sideName(order.side) };
    this.messages.push(JSON.stringify({ type, sequence: ++this.sequence, ...common, ...members }));
  }

  private match(trade: Trade): void {
    this.messages.push({ trade, sequence: ++this.sequence });
  }

  private clearMessages(): void {
    this.messages = [];
    this.lastTrade = undefined;
    this.missed = 'none';
  }

  private known(id: number): Order {
    const order = this.find(id);
    if (order === undefined) throw new Error(`order ${id} traded but cannot be found`);
    return order;
  }
}

function openLots({ quantity, filled }: Order): number {
  return quantity - filled;
}
