import type { OrderChange } from '../../exchange/listener.ts';
import type { Market } from '../../exchange/market.ts';
import type { Order } from '../../exchange/order.ts';
import type { Trade } from '../../exchange/trade.ts';
import type { Side } from '../../matching/book.ts';
import type { Connection } from './connection.ts';

/**
 * A stream of messages about one market, shared by any number of connections. While the topic has subscribers, the hub
 * passes it events to buffer, and calls `flush` when they are durable and may be published.
 */
export interface Topic {
  readonly market: Market;
  /** Interval between flushes in milliseconds, or 0 to flush after every group commit. */
  readonly everyMs: number;
  /** Called when the first subscriber joins. `updateId` is the sequence number of the last applied command. */
  start?(updateId: number): void;
  /** Called when the last subscriber leaves. */
  stop?(): void;
  level?(side: Side, price: number): void;
  trade?(trade: Trade): void;
  order?(order: Order, change: OrderChange): void;
  /** Called instead of `trade` when a group commit has more trades than the hub buffers. */
  missTrade?(trade: Trade): void;
  /** Called once instead of the remaining `order` calls when a group commit has more order events than the hub buffers. */
  missOrder?(): void;
  /**
   * Publishes the buffered events. `updateId` is the sequence number of the last applied command, and `nowMs` is the
   * wall-clock time.
   */
  flush(updateId: number, nowMs: number): void;
  /** Returns the subscribers, which the hub disconnects if the topic fails. */
  followers(): Iterable<Connection>;
}

/** The connections that subscribe to a topic. Each message is encoded once for all of them. */
export class Followers extends Set<Connection> {
  /** Disconnects all subscribers, because they have missed messages. They reconnect and fetch a new snapshot. */
  drop(): void {
    for (const connection of [...this]) connection.end('slow');
  }

  publish(text: string): void {
    const message = Buffer.from(text);
    // `send` may drop a connection and remove it from the set, which is safe while iterating over a Set.
    for (const connection of this) connection.send(message);
  }
}
