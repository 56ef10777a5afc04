/** A price level, with decimal strings as in the feed. */
export interface Level {
  readonly price: string;
  readonly quantity: string;
}

export interface Print {
  readonly id: number;
  readonly time: string;
  /** The side of the taker order. */
  readonly side: 'buy' | 'sell';
  readonly price: string;
  readonly quantity: string;
}

export type Status = 'connecting' | 'live' | 'lost';

/** The number of trades kept for display. */
const PRINTS = 100;

/** The client's view of an order book, built from messages of the `level2_batch` and `matches` channels. */
export class BookModel {
  readonly symbol: string;
  readonly address: string;
  status: Status = 'connecting';
  /** Level changes and trades in the last whole second. */
  updatesPerSecond = 0;
  tradesPerSecond = 0;
  /** Whether the request for earlier trades has completed, successfully or not. */
  hasHistory = false;
  /** The most recent trades, newest first. */
  readonly prints: Print[] = [];
  private bids = new Map<string, string>();
  private asks = new Map<string, string>();
  private lastTradeId = 0;
  private updates = 0;
  private trades = 0;

  constructor(symbol: string, address: string) {
    this.symbol = symbol;
    this.address = address;
  }

  /** Applies a feed message. Returns the reason if it is an error message. */
  message(text: string): string | undefined {
    const message = JSON.parse(text) as FeedMessage;
    switch (message.type) {
      case 'snapshot':
        this.bids = new Map(message.bids);
        this.asks = new Map(message.asks);
        this.status = 'live';
        return undefined;
      case 'l2update':
        for (const [side, price, size] of message.changes)
          this.change(side === 'buy' ? this.bids : this.asks, price, size);
        return undefined;
      case 'match':
      case 'last_match':
        this.print(message);
        return undefined;
      case 'error':
        return message.reason;
      default:
        return undefined;
    }
  }

  /** Publishes the counts of the past second as the rates and resets them. Call it once a second. */
  second(): void {
    this.updatesPerSecond = this.updates;
    this.tradesPerSecond = this.trades;
    this.updates = 0;
    this.trades = 0;
  }

  /** The best `count` levels of a side, best first. */
  best(side: 'bids' | 'asks', count: number): Level[] {
    const sign = side === 'bids' ? -1 : 1;
    return [...this[side]]
      .map(([price, quantity]) => ({ price, quantity, at: sign * Number(price) }))
      .sort((a, b) => a.at - b.at)
      .slice(0, count);
  }

  /** Adds earlier trades, given newest first as `GET /products/{id}/trades` returns them. */
  history(trades: readonly Omit<Match, 'type'>[]): void {
    const oldest = this.prints.at(-1)?.id ?? Number.POSITIVE_INFINITY;
    for (const trade of trades) if (trade.trade_id < oldest) this.prints.push(printOf(trade));
    this.prints.length = Math.min(this.prints.length, PRINTS);
    this.lastTradeId = Math.max(this.lastTradeId, this.prints[0]?.id ?? 0);
  }

  private print(match: Match): void {
    // The feed repeats the last trade after a reconnect.
    if (match.trade_id <= this.lastTradeId) return;
    this.lastTradeId = match.trade_id;
    if (match.type === 'match') this.trades++;
    this.prints.unshift(printOf(match));
    this.prints.length = Math.min(this.prints.length, PRINTS);
  }

  private change(levels: Map<string, string>, price: string, size: string): void {
    this.updates++;
    if (Number(size) === 0) levels.delete(price);
    else levels.set(price, size);
  }
}

/** Converts a match to a Print. The feed reports the maker's side, and a Print has the taker's. */
function printOf({ trade_id: id, time, side, price, size }: Omit<Match, 'type'>): Print {
  return { id, time, side: side === 'buy' ? 'sell' : 'buy', price, quantity: size };
}

export interface Match {
  readonly type: 'match' | 'last_match';
  readonly trade_id: number;
  readonly time: string;
  readonly side: 'buy' | 'sell';
  readonly price: string;
  readonly size: string;
}

type Rows = readonly (readonly [price: string, size: string])[];

/** The feed's messages, as documented in docs/order-book/market-data.md. */
type FeedMessage =
  | { readonly type: 'snapshot'; readonly bids: Rows; readonly asks: Rows }
  | { readonly type: 'l2update'; readonly changes: readonly (readonly ['buy' | 'sell', string, string])[] }
  | Match
  | { readonly type: 'error'; readonly reason: string }
  | { readonly type: 'subscriptions' };
