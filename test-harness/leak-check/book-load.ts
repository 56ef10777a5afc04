import { once } from 'node:events';
import type { WebSocket } from 'ws';
import { connectOrders, type OrderClient } from '../../workloads/order-book/api/binary/client.ts';
import { bearer } from '../../workloads/order-book/api/rest/testing/tokens.ts';
import { opened } from '../../workloads/order-book/api/streams/testing/upgrade.ts';
import { BUY, SELL } from '../../workloads/order-book/matching/book.ts';
import type { StartedBook } from './book-program.ts';

/** Number of trades per round of load that use the binary protocol. Each round also makes one trade over REST. */
const BINARY_TRADES = 10;
/** Once in this many rounds of load, short-lived clients connect and disconnect, and metrics are scraped. */
const VISIT_EVERY = 10;
const SUBSCRIPTION = { type: 'subscribe', product_ids: ['BTC-EUR'], channels: ['full', 'level2', 'ticker'] };

export interface BookStatus {
  readonly sequence: string;
  readonly publisher: { readonly state: string; readonly last: string; readonly acknowledged: string };
}

/**
 * The clients that put load on one order book. Each round of load leaves no open orders, and uses new tokens and client
 * order IDs.
 */
export class BookLoad {
  private readonly book: StartedBook;
  private readonly orders: OrderClient;
  private readonly readers: readonly WebSocket[];
  private rounds = 0;
  private clientOrderId = 0;
  private messages = 0;

  private constructor(book: StartedBook, orders: OrderClient, readers: readonly WebSocket[]) {
    this.book = book;
    this.orders = orders;
    this.readers = readers;
    for (const reader of readers) reader.on('message', () => this.messages++).on('error', () => undefined);
  }

  static async connect(book: StartedBook): Promise<BookLoad> {
    return new BookLoad(book, await connectBinary(book), await connectReaders(book));
  }

  async round(): Promise<void> {
    const round = ++this.rounds;
    const price = 10_000 + (round % 100);
    const place = (side: typeof BUY | typeof SELL, quantity: number) =>
      this.send({ kind: 'place', symbol: 0, side, price, quantity, clientOrderId: ++this.clientOrderId });
    const bids = await Promise.all(Array.from({ length: BINARY_TRADES + 2 }, () => place(BUY, 1)));
    await Promise.all([this.send({ kind: 'cancel', orderId: bids.at(-1) ?? 0 }), place(SELL, BINARY_TRADES)]);
    await this.call('/v1/orders', {
      symbol: 'BTC-EUR',
      side: 'sell',
      price: '100.00',
      quantity: '0.0001',
      clientOrderId: `order-${round}`,
    });
    if (round % VISIT_EVERY === 0) await this.visit();
  }

  /** Throws unless the WebSocket subscribers are still connected and have received the trades. */
  checkReaders(): void {
    const isOpen = this.readers.every((reader) => reader.readyState === reader.OPEN);
    if (isOpen && this.messages >= this.rounds * BINARY_TRADES) return;
    throw new Error(
      `The WebSocket readers were disconnected or fell behind: ${this.messages} messages in ${this.rounds} rounds.`,
    );
  }

  async status(): Promise<BookStatus> {
    return (await this.call('/v1/status')) as BookStatus;
  }

  close(): void {
    this.orders.destroy();
    for (const reader of this.readers) reader.terminate();
  }

  private async visit(): Promise<void> {
    (await connectBinary(this.book)).destroy();
    const [first, second] = await connectReaders(this.book);
    first.close();
    second.terminate();
    await this.call('/v1/depth?symbol=BTC-EUR');
    await (await fetch(`http://127.0.0.1:${this.book.adminPort}/metrics`)).arrayBuffer();
  }

  /** Sends an order and resolves to its ID. Rejects if the order book rejects the order. */
  private async send(order: Parameters<OrderClient['send']>[0]): Promise<number> {
    const { code, orderId } = await this.orders.send(order);
    if (code !== 0) throw new Error(`The book rejected ${JSON.stringify(order)} with code ${code}.`);
    return orderId;
  }

  private async call(path: string, body?: object): Promise<unknown> {
    const headers = { ...newToken('seller'), 'content-type': 'application/json' };
    const post = body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) };
    const response = await fetch(`${this.book.address}${path}`, { headers, ...post });
    if (!response.ok) throw new Error(`${path} failed with status ${response.status}: ${await response.text()}`);
    return response.json();
  }
}

function newToken(subject: string): Record<string, string> {
  return bearer({ sub: subject, jti: crypto.randomUUID(), exp: Math.floor(Date.now() / 1_000) + 86_400 });
}

function connectBinary({ binaryPort }: StartedBook): Promise<OrderClient> {
  const text = newToken('maker').authorization?.replace('Bearer ', '') ?? '';
  return connectOrders({ port: binaryPort, credentials: { kind: 'token', text } });
}

async function connectReaders({ address }: StartedBook): Promise<[WebSocket, WebSocket]> {
  const binance = await opened(`${address}/stream?streams=btceur@trade/btceur@depth`, newToken('reader'));
  const coinbase = await opened(`${address}/feed`, newToken('reader'));
  coinbase.send(JSON.stringify(SUBSCRIPTION));
  await once(coinbase, 'message');
  return [binance, coinbase];
}
