import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { connectOrders, type Order, type OrderClient } from '../../../workloads/order-book/api/binary/client.ts';
import { errorOf } from '../../../workloads/order-book/api/binary/codes.ts';
import { BookProcess } from '../../../workloads/order-book/testing/book-process.ts';
import { sendRequest } from '../../http-request.ts';

/** The heap that Node.js gives itself in a container with the default memory limit. */
export const HEAP_MB = 256;
/** The default memory limit of the `order-book` container. */
export const CONTAINER_MB = 512;

export const SYMBOL = { name: 'BTC-EUR', tickSize: '1', lotSize: '1' } as const;
/** Number of binary protocol commands to keep in flight. It is below the server's limit per connection. */
const PIPELINE = 2_000;

export interface LimitedBookOptions {
  readonly maxOpenOrders: number;
  /** Whether trades go to the outbox. The broker never accepts them, so they all stay there. */
  readonly publish: boolean;
  readonly symbol?: { readonly name: string; readonly tickSize: string; readonly lotSize: string };
}

type Body = Record<string, unknown>;

/**
 * Runs the real order book program with a 256 MB heap, and provides clients for all of its protocols. The program
 * writes a snapshot only when it stops.
 */
export class LimitedBook {
  readonly process: BookProcess;
  /** Every error code that a request was rejected with. */
  readonly codes = new Set<string>();
  /** The peak resident memory of the order book process across all restarts, in MiB. Zero on systems without /proc. */
  peakMB = 0;
  private readonly broker: Server;
  private readonly clients = new Map<string, OrderClient>();
  private readers: WebSocket[] = [];

  private constructor({ maxOpenOrders, publish, symbol = SYMBOL }: LimitedBookOptions, broker: Server) {
    const limits = { ordersPerSecondPerAccount: 1_000_000, maxOrdersPerAccount: maxOpenOrders };
    const flags = ['--max-open-orders', String(maxOpenOrders), '--snapshot-every', '1000000000'];
    if (publish) flags.push('--publish', `redis://127.0.0.1:${(broker.address() as AddressInfo).port}`);
    this.broker = broker;
    this.process = new BookProcess({
      symbols: JSON.stringify({ symbols: [symbol], limits }),
      binary: true,
      flags,
      env: { ...process.env, NODE_OPTIONS: `--max-old-space-size=${HEAP_MB}` },
    });
    flags.push('--admin-socket', this.adminSocket);
  }

  static async create(options: LimitedBookOptions): Promise<LimitedBook> {
    const broker = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
    await once(broker, 'listening');
    return new LimitedBook(options, broker);
  }

  /** Sends binary commands as a pipeline. Resolves to the number that the book accepted. */
  async send(account: string, commands: readonly Order[]): Promise<number> {
    const credentials = { kind: 'account', text: account } as const;
    const client = this.clients.get(account) ?? (await connectOrders({ port: this.process.ports.binary, credentials }));
    this.clients.set(account, client);
    let accepted = 0;
    for (let from = 0; from < commands.length; from += PIPELINE) {
      for (const { code } of await Promise.all(commands.slice(from, from + PIPELINE).map(client.send))) {
        if (code === 0) accepted++;
        else this.codes.add(errorOf(code)?.code ?? String(code));
      }
    }
    return accepted;
  }

  /** Sends a request of the native or the Coinbase API. */
  async call(account: string, method: string, path: string, body?: object): Promise<Body> {
    const headers = { 'sluice-account': account, 'cb-access-key': account };
    const content = body && { body: JSON.stringify(body), headers: { ...headers, 'content-type': 'application/json' } };
    const response = await fetch(`${this.process.url}${path}`, { method, headers, ...content });
    return this.noted((await response.json()) as Body);
  }

  /** Sends a PUT request over the admin socket. */
  async administer(path: string, body: object): Promise<Body> {
    const headers = { 'content-type': 'application/json' };
    const options = { socketPath: this.adminSocket, method: 'PUT', headers, body: JSON.stringify(body) };
    const response = await sendRequest(`http://localhost${path}`, options);
    return this.noted(JSON.parse(response.body));
  }

  /** The number of trades that the book has made. */
  async trades(): Promise<number> {
    const { trades } = await this.call('reader', 'GET', `/v1/trades?symbol=${SYMBOL.name}&limit=1`);
    return Number((trades as { sequence: string }[])[0]?.sequence ?? 0);
  }

  /** Connects WebSocket readers to the trade, depth and order streams, and resolves when they are subscribed. */
  async subscribe(): Promise<void> {
    const url = (path: string): string => `ws://${this.process.host}${path}`;
    this.readers = [new WebSocket(url('/ws/btceur@trade/btceur@depth@100ms'))];
    await once(this.readers[0] as WebSocket, 'open');
    for (const channels of [['full', 'matches'], ['ticker']]) {
      const reader = new WebSocket(url('/feed'));
      this.readers.push(reader);
      await once(reader, 'open');
      reader.send(JSON.stringify({ type: 'subscribe', product_ids: [SYMBOL.name], channels }));
      await once(reader, 'message');
    }
  }

  unsubscribe(): void {
    for (const reader of this.readers.splice(0)) reader.close();
  }

  /** Ends the program and records its peak memory. Throws if a graceful stop fails. */
  async stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const status = `/proc/${this.process.pid}/status`;
    const peakKB = existsSync(status) ? /VmHWM:\s+(\d+)/.exec(readFileSync(status, 'utf8'))?.[1] : undefined;
    this.peakMB = Math.max(this.peakMB, Math.round(Number(peakKB ?? 0) / 1_024));
    this.disconnect();
    const ended = await this.process.end(signal);
    if (signal === 'SIGTERM' && ended?.code !== 0) throw ended;
  }

  async remove(): Promise<void> {
    this.disconnect();
    this.broker.close();
    await this.process.remove();
  }

  private get adminSocket(): string {
    return join(this.process.folder, 'admin.sock');
  }

  private noted(body: Body): Body {
    if (typeof body.code === 'string') this.codes.add(body.code);
    return body;
  }

  private disconnect(): void {
    for (const client of this.clients.values()) client.destroy();
    this.clients.clear();
    this.unsubscribe();
  }
}
