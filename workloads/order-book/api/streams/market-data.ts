import { parse as parseForm } from 'node:querystring';
import websocket from '@fastify/websocket';
import {
  type AccessLog,
  codedErrorOf,
  isWebSocket,
  notFoundError,
  reportIgnored,
  type TokenVerifier,
} from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import { createMetrics, type Logger } from '@sluice/runtime/telemetry';
import type { FastifyContextConfig, FastifyInstance, FastifyRequest } from 'fastify';
import type { Registry } from 'prom-client';
import * as Type from 'typebox';
import type { OrderGateway } from '../../admission/order-gateway.ts';
import type { Exchange } from '../../exchange/exchange.ts';
import type { Sequencer } from '../../log/sequencer.ts';
import { BinanceError, binanceRejection, sendBinanceError } from '../binance/rejections.ts';
import { addAccountRoutes, addMarketRoutes } from '../binance/routes.ts';
import { BinanceSession, BinanceStreams } from '../binance/session.ts';
import { BinanceSymbols } from '../binance/symbols.ts';
import { checkTimeUnit, withTimeUnit } from '../binance/time-unit.ts';
import { addUnsupportedApis, checkRequests } from '../binance/unsupported.ts';
import { addUserData } from '../binance/user-data/routes.ts';
import { addBinanceWallet } from '../binance/wallet.ts';
import { CoinbaseChannels } from '../coinbase/channels.ts';
import { addCoinbaseMarket } from '../coinbase/market.ts';
import { addCoinbaseOrders } from '../coinbase/orders.ts';
import { coinbaseRejection, sendCoinbaseError } from '../coinbase/rejections.ts';
import { CoinbaseSession } from '../coinbase/session.ts';
import type { HistoryProxy } from '../history-proxy.ts';
import type { KeyVerifier } from '../keys/key-verifier.ts';
import { addNativeStream } from '../private/native-stream.ts';
import { PrivateStreams, type PrivateStreamsOptions } from '../private/private-streams.ts';
import { FORM_TYPE } from '../repeatable.ts';
import type { TimelineOptions } from '../timeline.ts';
import { CandleFeeds } from './candles/candle-feeds.ts';
import { CONNECTION_LIMITS } from './connection.ts';
import { Connections } from './connections.ts';
import { Hub } from './hub.ts';
import { streamMetrics } from './metrics.ts';
import { addIgnoredHeader, clientOf, webSocketRoute } from './websocket-route.ts';

export interface MarketDataOptions extends TimelineOptions, Pick<PrivateStreamsOptions, 'peers' | 'armedFile'> {
  readonly clock: Clock;
  readonly log: Logger;
  /** The access log. If absent, requests are not logged. */
  readonly accessLog?: AccessLog | undefined;
  readonly registry: Registry;
  readonly exchange: Exchange;
  readonly sequencer: Sequencer;
  readonly gateway: OrderGateway;
  /** The symbols that accept new orders. */
  readonly listed: ReadonlySet<string>;
  /** The token verifier, or undefined if authentication is disabled. A token's subject identifies the account. */
  readonly auth: TokenVerifier | undefined;
  readonly keys?: KeyVerifier | undefined;
  /** The number from which the sequence numbers of Coinbase feed messages count up (see `CoinbaseChannels`). */
  readonly firstSequence: number;
  readonly history?: HistoryProxy | undefined;
}

/**
 * Registers the native private stream on `app`, and the compatibility APIs for existing clients: REST and WebSocket
 * endpoints in the formats of Binance's spot API and Coinbase Exchange.
 */
export function addMarketData(app: FastifyInstance, options: MarketDataOptions): void {
  const { clock, log, registry, exchange, sequencer, auth } = options;
  const limits = CONNECTION_LIMITS;
  const connections = new Connections({ clock, limits, metrics: createMetrics(streamMetrics, registry), auth });
  const hub = new Hub(clock, log, exchange);
  sequencer.onApplied.add(hub.applied);
  const streams = new PrivateStreams(app, options);
  // Node.js hands the socket over to the upgrade handler, so nothing else closes it if the upgrade is rejected.
  app.addHook('onResponse', ({ raw }, _reply, done) => {
    if (isWebSocket(raw)) raw.socket.destroySoon();
    done();
  });
  app.register(async (scope) => {
    await scope.register(websocket, {
      options: { maxPayload: limits.messageBytes, perMessageDeflate: false },
      // An oversized message has already closed the socket with its own close code. Any other error here is a server
      // bug.
      errorHandler: (error, socket) => {
        if (socket.readyState !== socket.OPEN) return;
        log.error({ err: error }, 'a WebSocket connection failed');
        socket.terminate();
      },
      preClose: (done: () => void) => {
        connections.stop();
        done();
      },
    });
    scope.websocketServer.on('connection', (_socket, request) => options.accessLog?.finish(request, 101));
    scope.websocketServer.on('headers', addIgnoredHeader);
    addNativeStream(scope, { ...options, streams, connections });
    scope.register(async (binance) => {
      addBinance(binance, options, hub, connections);
      addUserData(binance, { ...options, streams, connections });
    });
    scope.register(async (coinbase) => addCoinbase(coinbase, options, hub, connections));
  });
}

function addBinance(app: FastifyInstance, options: MarketDataOptions, hub: Hub, connections: Connections): void {
  const { clock, exchange, listed, gateway, auth, keys, history } = options;
  const symbols = new BinanceSymbols(exchange, listed);
  const feeds = new CandleFeeds({ hub, clock, exchange, history });
  const streams = new BinanceStreams(hub, symbols, CONNECTION_LIMITS.subscriptions, feeds);
  acceptFormBodies(app);
  describeRoutes(app, { rejection: binanceRejection });
  app.setErrorHandler((error, request, reply) =>
    sendBinanceError(error instanceof BinanceError ? error : codedErrorOf(error), request, reply),
  );
  addUnsupportedApis(app);
  const routeOptions = { clock, gateway, exchange, symbols, history, secured: auth !== undefined };
  const api = async (scope: FastifyInstance): Promise<void> => {
    addMarketRoutes(scope, routeOptions);
    scope.register(async (orders) => {
      describeRoutes(orders, { ...keyHeader('x-mbx-apikey', auth), readsOrders: true });
      addAccountRoutes(orders, routeOptions);
    });
  };
  app.register(api, { prefix: '/api/v3' });
  const wallet = async (scope: FastifyInstance): Promise<void> => {
    describeRoutes(scope, { ...keyHeader('x-mbx-apikey', auth), readsOrders: true });
    checkRequests(scope);
    addBinanceWallet(scope, routeOptions);
  };
  app.register(wallet, { prefix: '/sapi/v1' });

  const summary = 'Binance-compatible: subscribe to market data streams over WebSocket';
  const route = webSocketRoute(summary, connections, async (request, reply) => {
    checkTimeUnit(request, reply);
    reportIgnored(reply, ...(await streams.check(streamNamesOf(request), request)));
  });
  for (const path of ['/ws', '/ws/*', '/stream']) {
    app.get(path, route, (socket, request) => {
      connections.open('binance', socket, withTimeUnit(clientOf(request, connections, keys), request), (connection) => {
        const session = new BinanceSession(streams, connection, path === '/stream', request);
        session.begin(streamNamesOf(request));
        return session;
      });
    });
  }
}

function streamNamesOf({ routeOptions, params, query }: FastifyRequest): string[] {
  const names =
    routeOptions.url === '/stream' ? Reflect.get(Object(query), 'streams') : Reflect.get(Object(params), '*');
  if (typeof names !== 'string') return [];
  // ccxt numbers its connections in the URL, as in `/ws/0`.
  return [...new Set(names.split('/'))].filter((name) => !/^\d{0,4}$/.test(name));
}

function addCoinbase(app: FastifyInstance, options: MarketDataOptions, hub: Hub, connections: Connections): void {
  const { clock, exchange, listed, gateway, auth, keys, firstSequence } = options;
  const channels = new CoinbaseChannels(hub, exchange, firstSequence);
  describeRoutes(app, { rejection: coinbaseRejection });
  app.setErrorHandler((error, request, reply) => sendCoinbaseError(codedErrorOf(error), request, reply));
  for (const prefix of ['/products', '/orders', '/accounts', '/fills', '/fees', '/profiles']) {
    app.register(addNotFoundHandler, { prefix });
  }
  addCoinbaseMarket(app, { clock, exchange, listed, channels });
  app.register(async (orders) => {
    describeRoutes(orders, { ...keyHeader('cb-access-key', auth), readsOrders: true });
    addCoinbaseOrders(orders, { gateway, exchange, secured: auth !== undefined });
  });
  const route = webSocketRoute('Coinbase-compatible: subscribe to the market data feed over WebSocket', connections);
  app.get('/feed', route, (socket, request) => {
    connections.open('coinbase', socket, clientOf(request, connections, keys), (connection) => {
      return new CoinbaseSession(channels, exchange, connection, CONNECTION_LIMITS.subscriptions);
    });
  });
}

/** Merges `more` into the config of every route of `app`, from which the OpenAPI document is generated. */
function describeRoutes(app: FastifyInstance, more: FastifyContextConfig): void {
  app.addHook('onRoute', (route) => {
    const required = [
      ...(route.config?.required ?? []),
      ...(route.config?.ignoresAccount === true ? [] : (more.required ?? [])),
    ];
    route.config = { ...route.config, ...more, required };
  });
}

/** Describes the header that identifies the account when authentication is disabled. */
function keyHeader(name: string, auth: TokenVerifier | undefined): FastifyContextConfig {
  if (auth !== undefined) return {};
  return {
    headers: { [name]: Type.String({ description: 'The name of the account that owns the orders.' }) },
    required: [name],
  };
}

/** Sends 404 responses in Coinbase's error format, because some clients crash on any other format. */
async function addNotFoundHandler(scope: FastifyInstance): Promise<void> {
  scope.setNotFoundHandler((request, reply) => sendCoinbaseError(notFoundError(request), request, reply));
}

/** Accepts URL-encoded form bodies, which Binance clients use to send parameters. */
function acceptFormBodies(app: FastifyInstance): void {
  app.addContentTypeParser<Buffer>(FORM_TYPE, { parseAs: 'buffer' }, (request, bytes, done) => {
    request.rawBody = bytes;
    done(null, parseForm(String(bytes)));
  });
}
