import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { systemClock } from '@sluice/runtime/clock';
import { takeLock } from '../../../hack/local/cluster/lock.ts';

// Unmodified third-party exchange clients, pointed at a Sluice order book. Each maintains a local book from the feed in
// its own way.

export type Levels = readonly (readonly [price: number, quantity: number])[];

export interface PublicClient {
  readonly name: string;
  /** Connects, and reconnects whenever the connection is lost. */
  start(): Promise<void>;
  /** Returns the client's local book, or undefined until it has one. */
  book(): { readonly bids: Levels; readonly asks: Levels } | undefined;
  stop(): Promise<void>;
}

/** The part of ccxt that is used. */
export interface CcxtExchange {
  readonly id: string;
  urls: { api: Record<string, unknown> };
  readonly orderbooks: Record<string, { readonly bids: Levels; readonly asks: Levels } | undefined>;
  loadHttpProxyAgent(): Promise<unknown>;
  loadMarkets(): Promise<Record<string, unknown>>;
  watchOrderBook(symbol: string): Promise<unknown>;
  createOrder(
    symbol: string,
    type: string,
    side: string,
    amount: number,
    price: number,
    params?: object,
  ): Promise<CcxtOrder>;
  cancelOrder(id: string, symbol: string): Promise<unknown>;
  fetchOpenOrders(symbol: string): Promise<readonly CcxtOrder[]>;
  cancelAllOrders(symbol?: string): Promise<unknown>;
  fetchBalance(): Promise<{ readonly total: object }>;
  fetchOHLCV(symbol: string): Promise<unknown>;
  fetchTicker(symbol: string): Promise<unknown>;
  fetchTrades(symbol: string): Promise<readonly unknown[]>;
  fetchClosedOrders(symbol: string): Promise<readonly CcxtOrder[]>;
  fetchMyTrades(symbol: string, since?: number, limit?: number, params?: object): Promise<readonly { id: string }[]>;
  setMarkets(markets: object): unknown;
  close(): Promise<unknown>;
}
interface CcxtOrder {
  readonly id: string;
  readonly status: string;
  readonly filled: number;
}
type CcxtClass = new (options: object) => CcxtExchange;

interface DepthCache {
  readonly bids: Record<string, number>;
  readonly asks: Record<string, number>;
}
interface NodeBinanceApi {
  options(options: object): void;
  depthCacheStream(symbols: readonly string[], callback: () => void, limit: number): unknown;
  getDepthCache(symbol: string): DepthCache;
  terminate(endpoint: string): void;
  readonly subscriptions: Record<string, unknown>;
}

interface SyncedOrder {
  readonly price: { toNumber(): number };
  readonly size: { toNumber(): number };
}
interface OrderbookSync {
  readonly books: Record<string, { state(): { bids: readonly SyncedOrder[]; asks: readonly SyncedOrder[] } }>;
  on(event: string, listener: () => void): void;
  disconnect(): void;
}

/** The subset of @binance/connector that is used. Its methods resolve to axios responses. */
export interface BinanceConnector {
  newOrderTest(symbol: string, side: string, type: string, options: object): Promise<{ readonly data: object }>;
  newOrder(symbol: string, side: string, type: string, options: object): Promise<{ readonly data: ConnectorOrder }>;
  getOrder(symbol: string, options: object): Promise<{ readonly data: ConnectorOrder }>;
  openOrders(options: object): Promise<{ readonly data: readonly ConnectorOrder[] }>;
  cancelOrder(symbol: string, options: object): Promise<{ readonly data: ConnectorOrder }>;
  newOCOOrder(
    symbol: string,
    side: string,
    quantity: number,
    aboveType: string,
    belowType: string,
    options: object,
  ): Promise<{ readonly data: { readonly orderReports: readonly ConnectorOrder[] } }>;
  cancelAndReplace(
    symbol: string,
    side: string,
    type: string,
    mode: string,
    options: object,
  ): Promise<{ readonly data: { readonly newOrderResponse: ConnectorOrder } }>;
}
interface ConnectorOrder {
  readonly orderId: number;
  readonly status: string;
  readonly cummulativeQuoteQty: string;
}
interface ConnectorStream {
  diffBookDepth(symbol: string, speed: string): void;
  disconnect(): void;
}

const folder = import.meta.dirname;

/**
 * Installs the clients from their lock file, unless that version is already installed. They are too large to install
 * with the other test dependencies.
 */
export async function installClients(): Promise<void> {
  // Several test files call this concurrently.
  const path = join(folder, '../../../.cache/public-clients.lock');
  const release = await takeLock(systemClock, {
    path,
    doing: 'installing clients',
    waitMs: 600_000,
    report: console.error,
  });
  try {
    installUnlessCurrent();
  } finally {
    await release();
  }
}

function installUnlessCurrent(): void {
  const lock = readFileSync(join(folder, 'package-lock.json'), 'utf8');
  const installed = join(folder, 'node_modules/.installed-lock.json');
  if (existsSync(installed) && readFileSync(installed, 'utf8') === lock) return;
  execFileSync('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd: folder, stdio: 'inherit' });
  writeFileSync(installed, lock);
}

/** Loads one of the installed clients. */
export const load = createRequire(join(folder, 'package.json'));
const RETRY_MS = 100;

/**
 * Creates an @binance/connector client. `bids` holds the latest quantity at each price from its diff depth stream.
 * Resolves when the stream is open, because it does not report earlier changes.
 */
export async function binanceConnector(host: string): Promise<{
  readonly api: BinanceConnector;
  readonly bids: ReadonlyMap<string, string>;
  stop(): void;
}> {
  const { Spot, WebsocketStream } = load('@binance/connector') as {
    Spot: new (key: string, secret: string, options: object) => BinanceConnector;
    WebsocketStream: new (options: object) => ConnectorStream;
  };
  const bids = new Map<string, string>();
  const message = (text: string): void => {
    const { b = [] } = JSON.parse(text) as { b?: [string, string][] };
    for (const [price, quantity] of b) bids.set(price, quantity);
  };
  // Without a custom logger, the library writes to the console.
  const quiet = { log: () => undefined, info: () => undefined, error: () => undefined, warn: () => undefined };
  const opened = Promise.withResolvers<void>();
  const stream = new WebsocketStream({
    wsURL: `ws://${host}`,
    callbacks: { message, open: () => opened.resolve() },
    logger: { ...quiet, debug: quiet.log },
  });
  stream.diffBookDepth('etheur', '100ms');
  await opened.promise;
  return {
    api: new Spot('connector', 'unused', { baseURL: `http://${host}` }),
    bids,
    stop: () => stream.disconnect(),
  };
}

/** Creates a ccxt client for the Binance-compatible API, which uses a depth snapshot and `@depth@100ms`. */
export function ccxtBinance(host: string): CcxtExchange {
  const { pro } = load('ccxt') as { pro: { binance: CcxtClass } };
  const options = { fetchMargins: false, fetchMarkets: { types: ['spot'] }, fetchCurrencies: false };
  const exchange = new pro.binance({ apiKey: 'ccxt-binance', secret: 'unused', options });
  const api = `http://${host}/api/v3`;
  exchange.urls.api = { public: api, private: api, v1: api, ws: { spot: `ws://${host}/ws` } };
  return exchange;
}

/** Creates a ccxt client for the Coinbase-compatible API, which uses the `level2` channel. */
export function ccxtCoinbase(host: string): CcxtExchange {
  const { pro } = load('ccxt') as { pro: { coinbaseexchange: CcxtClass } };
  const exchange = new pro.coinbaseexchange({ apiKey: 'ccxt-coinbase', secret: 'dW51c2Vk', password: 'unused' });
  exchange.urls.api = { public: `http://${host}`, private: `http://${host}`, ws: `ws://${host}/feed` };
  return exchange;
}

export function ccxtClient(name: string, exchange: CcxtExchange): PublicClient {
  const symbol = 'BTC/EUR';
  let stopped = false;
  const watch = async (): Promise<void> => {
    while (!stopped) {
      try {
        await exchange.watchOrderBook(symbol);
      } catch {
        await delay(RETRY_MS);
      }
    }
  };
  return {
    name,
    start: async () => {
      await exchange.loadHttpProxyAgent();
      await exchange.loadMarkets();
      void watch();
    },
    book: () => exchange.orderbooks[symbol],
    stop: async () => {
      stopped = true;
      await exchange.close();
    },
  };
}

/** Creates a node-binance-api client, which maintains its `depthCache` from a combined stream. */
export function nodeBinanceApi(host: string): PublicClient {
  const Api = load('node-binance-api') as new () => NodeBinanceApi;
  const api = new Api();
  const side = (levels: Record<string, number>): Levels =>
    Object.entries(levels).map(([price, quantity]) => [Number(price), quantity] as const);
  return {
    name: 'node-binance-api (depthCache)',
    start: async () => {
      const streams = { stream: `ws://${host}/ws/`, combineStream: `ws://${host}/stream?streams=` };
      api.options({ reconnect: true, log: () => undefined, urls: { base: `http://${host}/api/`, ...streams } });
      api.depthCacheStream(['BTCEUR'], () => undefined, 1_000);
    },
    book: () => {
      const cache = api.getDepthCache('BTCEUR');
      return { bids: side(cache.bids), asks: side(cache.asks) };
    },
    stop: async () => {
      api.options({ reconnect: false, log: () => undefined });
      for (const endpoint of Object.keys(api.subscriptions)) api.terminate(endpoint);
    },
  };
}

/**
 * Creates a coinbase-pro client, whose `OrderbookSync` tracks every order from a level 3 snapshot and the `full`
 * channel.
 */
export function coinbaseProSync(host: string): PublicClient {
  const { OrderbookSync: Sync } = load('coinbase-pro') as {
    OrderbookSync: new (products: readonly string[], api: string, feed: string) => OrderbookSync;
  };
  let sync: OrderbookSync | undefined;
  let stopped = false;
  const connect = (): void => {
    if (stopped) return;
    sync = new Sync(['BTC-EUR'], `http://${host}`, `ws://${host}/feed`);
    sync.on('error', () => undefined);
    sync.on('close', () => void setTimeout(connect, RETRY_MS));
  };
  return {
    name: 'coinbase-pro (OrderbookSync)',
    start: async () => connect(),
    book: () => {
      const state = sync?.books['BTC-EUR']?.state();
      return state === undefined ? undefined : { bids: levelsOf(state.bids), asks: levelsOf(state.asks) };
    },
    stop: async () => {
      stopped = true;
      sync?.disconnect();
    },
  };
}

/** Aggregates orders into price levels. */
function levelsOf(orders: readonly SyncedOrder[]): Levels {
  const levels = new Map<number, number>();
  for (const { price, size } of orders) {
    const at = price.toNumber();
    // Sizes have four decimal places here. Round the sum to remove floating-point error.
    levels.set(at, Math.round(((levels.get(at) ?? 0) + size.toNumber()) * 10_000) / 10_000);
  }
  return [...levels];
}
