import { parse as parseForm } from 'node:querystring';
import websocket from '@fastify/websocket';
import {
  type AccessLog,
  CodedError,
  codedErrorOf,
  isWebSocket,
  notFoundError,
  rejectForeignPage,
  serviceErrors,
  type TokenVerifier,
} from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import { createMetrics, type Logger } from '@sluice/runtime/telemetry';
import type { FastifyContextConfig, FastifyInstance, FastifyRequest } from 'fastify';
import type { Registry } from 'prom-client';
import * as Type from 'typebox';
import type { WebSocket } from 'ws';
import type { OrderGateway } from '../../admission/order-gateway.ts';
import type { Exchange } from '../../exchange/exchange.ts';
import type { Sequencer } from '../../log/sequencer.ts';
import { addCancelReplace } from '../binance/cancel-replace.ts';
import { addBinanceHistory } from '../binance/history.ts';
import { addBinanceMarket } from '../binance/market.ts';
import { addOrderLists } from '../binance/order-lists.ts';
import { addBinanceOrders } from '../binance/orders.ts';
import { BinanceError, binanceRejection, sendBinanceError } from '../binance/rejections.ts';
import { BinanceSession, BinanceStreams } from '../binance/session.ts';
import { BinanceSymbols } from '../binance/symbols.ts';
import { CoinbaseChannels } from '../coinbase/channels.ts';
import { addCoinbaseMarket } from '../coinbase/market.ts';
import { addCoinbaseOrders } from '../coinbase/orders.ts';
import { coinbaseRejection, sendCoinbaseError } from '../coinbase/rejections.ts';
import { CoinbaseSession } from '../coinbase/session.ts';
import type { HistoryProxy } from '../history-proxy.ts';
import { FORM_TYPE } from '../repeatable.ts';
import { CONNECTION_LIMITS, type ConnectionLimits } from './connection.ts';
import { type Client, Connections } from './connections.ts';
import { Hub } from './hub.ts';
import { streamMetrics } from './metrics.ts';

export interface MarketDataOptions {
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
  /** The number from which the sequence numbers of Coinbase feed messages count up (see `CoinbaseChannels`). */
  readonly firstSequence: number;
  readonly history?: HistoryProxy | undefined;
  readonly limits?: Partial<ConnectionLimits>;
}

/**
 * Registers the compatibility APIs for existing clients on `app`: REST and WebSocket endpoints in the formats of
 * Binance's spot API and Coinbase Exchange.
 */
export function addMarketData(app: FastifyInstance, options: MarketDataOptions): void {
  const { clock, log, registry, exchange, sequencer, auth } = options;
  const limits = { ...CONNECTION_LIMITS, ...options.limits };
  const connections = new Connections({ clock, limits, metrics: createMetrics(streamMetrics, registry), auth });
  const hub = new Hub(clock, log, exchange);
  sequencer.onApplied.add(hub.applied);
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
    scope.register(async (binance) => addBinance(binance, options, hub, connections, limits.subscriptions));
    scope.register(async (coinbase) => addCoinbase(coinbase, options, hub, connections, limits.subscriptions));
  });
}

function addBinance(
  app: FastifyInstance,
  { clock, exchange, listed, gateway, auth, history }: MarketDataOptions,
  hub: Hub,
  connections: Connections,
  maxSubscriptions: number,
): void {
  const symbols = new BinanceSymbols(exchange, listed);
  const streams = new BinanceStreams(hub, symbols, maxSubscriptions);
  acceptFormBodies(app);
  describeRoutes(app, { rejection: binanceRejection });
  app.setErrorHandler((error, request, reply) =>
    sendBinanceError(error instanceof BinanceError ? error : codedErrorOf(error), request, reply),
  );
  const api = async (scope: FastifyInstance): Promise<void> => {
    scope.setNotFoundHandler((request, reply) => sendBinanceError(notFoundError(request), request, reply));
    addBinanceMarket(scope, clock, exchange, symbols);
    if (history !== undefined) addBinanceHistory(scope, history, symbols);
    scope.register(async (orders) => {
      describeRoutes(orders, { ...keyHeader('x-mbx-apikey', auth), readsOrders: true });
      const orderOptions = { gateway, exchange, symbols, history, secured: auth !== undefined };
      addBinanceOrders(orders, orderOptions);
      addOrderLists(orders, orderOptions);
      addCancelReplace(orders, orderOptions);
    });
  };
  app.register(api, { prefix: '/api/v3' });

  const open = (socket: WebSocket, request: FastifyRequest, isCombined: boolean, names: string): void => {
    connections.open('binance', socket, clientOf(request), (connection) => {
      const session = new BinanceSession(streams, connection, isCombined);
      session.begin(names.split('/').filter((name) => name !== ''));
      return session;
    });
  };
  const route = webSocketRoute('Binance-compatible: subscribe to market data streams over WebSocket', connections);
  app.get('/ws', route, (socket, request) => open(socket, request, false, ''));
  app.get<{ Params: { '*': string } }>('/ws/*', route, (socket, request) =>
    open(socket, request, false, request.params['*']),
  );
  app.get<{ Querystring: { streams?: unknown } }>('/stream', route, (socket, request) => {
    const { streams: names } = request.query;
    open(socket, request, true, typeof names === 'string' ? names : '');
  });
}

function addCoinbase(
  app: FastifyInstance,
  { clock, exchange, listed, gateway, auth, firstSequence }: MarketDataOptions,
  hub: Hub,
  connections: Connections,
  maxSubscriptions: number,
): void {
  const channels = new CoinbaseChannels(hub, exchange, firstSequence);
  describeRoutes(app, { rejection: coinbaseRejection });
  app.setErrorHandler((error, request, reply) => sendCoinbaseError(codedErrorOf(error), request, reply));
  for (const prefix of ['/products', '/orders', '/accounts', '/fills', '/fees', '/profiles']) {
    app.register(async (scope) => addNotFoundHandler(scope), { prefix });
  }
  addCoinbaseMarket(app, { clock, exchange, listed, channels });
  app.register(async (orders) => {
    describeRoutes(orders, { ...keyHeader('cb-access-key', auth), readsOrders: true });
    addCoinbaseOrders(orders, { gateway, exchange, secured: auth !== undefined });
  });
  app.get(
    '/feed',
    webSocketRoute('Coinbase-compatible: subscribe to the market data feed over WebSocket', connections),
    (socket, request) => {
      connections.open('coinbase', socket, clientOf(request), (connection) => {
        return new CoinbaseSession(channels, exchange, connection, maxSubscriptions);
      });
    },
  );
}

function clientOf({ ip, headers }: FastifyRequest): Client {
  return { address: ip, authorization: headers.authorization };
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
function addNotFoundHandler(scope: FastifyInstance): void {
  scope.setNotFoundHandler((request, reply) => sendCoinbaseError(notFoundError(request), request, reply));
}

/**
 * Returns WebSocket route options that reject a client before the upgrade, while an HTTP response can still report why.
 */
function webSocketRoute(summary: string, connections: Connections) {
  const preValidation = async (request: FastifyRequest): Promise<void> => {
    if (!isWebSocket(request.raw)) {
      throw new CodedError(
        serviceErrors.notFound,
        'This is a WebSocket endpoint. Connect to it with ws:// or wss:// instead.',
      );
    }
    rejectForeignPage(request);
    connections.checkCapacity(request.ip);
  };
  const response = { 101: { description: 'The connection is upgraded to WebSocket.' } };
  return { websocket: true as const, schema: { summary, response }, preValidation };
}

/** Accepts URL-encoded form bodies, which Binance clients use to send parameters. */
function acceptFormBodies(app: FastifyInstance): void {
  app.addContentTypeParser<Buffer>(FORM_TYPE, { parseAs: 'buffer' }, (request, bytes, done) => {
    request.rawBody = bytes;
    done(null, parseForm(String(bytes)));
  });
}
