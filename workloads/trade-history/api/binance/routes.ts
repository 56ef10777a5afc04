import { CodedError, codedErrorOf, createProblemLog, notFoundError } from '@sluice/kit';
import {
  AVERAGE_MINUTES,
  about,
  accountOfKey,
  BinanceError,
  binanceRejection,
  checkRequests,
  errors,
  INTERVALS,
  MINUTE_MS,
  type Parameters,
  padAmount,
  parametersOf,
  requestedNames,
  required,
  sendBinanceError,
} from '@sluice/order-book/api';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { historyErrors } from '../../errors.ts';
import { readCandles, readTicker } from '../../store/candles.ts';
import { readAllCandles } from '../../store/empty-candles.ts';
import { binanceOrder, findClosedOrder, findPairIds, IS_LATEST } from '../../store/orders.ts';
import { type Condition, readPage } from '../../store/pages.ts';
import { type Rows, storedAccount } from '../../store/schema.ts';
import { findSymbol, listSymbols, type StoredSymbol } from '../../store/symbols.ts';
import { needsCaller, type RouteContext } from '../context.ts';
import type { Snapshot } from '../freshness.ts';
import { archivedError, checkBoundary, storedRange } from '../listing.ts';
import { integerOf, rangeOf, readBinancePage } from './paging.ts';
import { aggregateView, fillView, klineView, tickerView, tradeView } from './views.ts';

const RANGE = ['startTime', 'endTime', 'limit'] as const;
/** Codes that make clients retry. The book's code for a rate limit refers to orders. */
const RETRY_CODES: ReadonlyMap<string, number> = new Map([
  [errors.rateLimited.code, -1003],
  [historyErrors.unavailable.code, -1001],
  [historyErrors.noAccounts.code, -1001],
  [historyErrors.behind.code, -1001],
]);

/** Adds the Binance-compatible routes that the order book lacks. `app` must be a scope with the prefix `/api/v3`. */
export function addBinanceRoutes(app: FastifyInstance, context: RouteContext): void {
  const logProblem = createProblemLog(context.log, context.clock);
  app.addHook('onRoute', (route) => {
    route.config = { ...route.config, rejection: binanceRejection };
  });
  app.setNotFoundHandler((request, reply) => sendBinanceError(notFoundError(request), request, reply));
  app.setErrorHandler((thrown, request, reply) => {
    const error = thrown instanceof BinanceError ? thrown : codedErrorOf(thrown);
    if (error instanceof CodedError) logProblem(error, request);
    const code = error instanceof CodedError ? RETRY_CODES.get(error.code) : undefined;
    if (error.code === historyErrors.archived.code)
      return sendBinanceError(new BinanceError(-1130, error.message), request, reply);
    if (code === undefined) return sendBinanceError(error, request, reply);
    reply.header('retry-after', '1');
    sendBinanceError(new BinanceError(code, error.message, { status: error.status }), request, reply);
  });
  checkRequests(app);
  addAccountRoutes(app, context);
  addMarketRoutes(app, context);
}

function symbolOf(history: Snapshot, parameters: Parameters): Promise<StoredSymbol> {
  return findSymbol(history, required(parameters, 'symbol'), 'binance_name');
}

/** Reads a page of the trades of a symbol, or of the fills that also match `conditions`. */
async function readExecutions<Table extends 'trades' | 'fills'>(
  { snapshot }: RouteContext,
  [request, reply]: [FastifyRequest, FastifyReply],
  table: Table,
  conditions: readonly Condition<Table>[] = [],
): Promise<Rows[Table][]> {
  const parameters = parametersOf(request);
  await using history = await snapshot(request, reply, table === 'trades' ? 'market' : 'account');
  const { query, status } = history;
  const { name, archived_sequence } = await symbolOf(history, parameters);
  const [fromId, { startMs, endMs }, boundary] = [
    integerOf(parameters, 'fromId'),
    rangeOf(parameters),
    status.archived[table],
  ];
  checkBoundary(reply, boundary, startMs, endMs);
  // No row has the ID 0, so it requests the oldest retained one.
  if (boundary !== undefined && fromId && fromId <= archived_sequence) throw archivedError(boundary);
  const where: Condition<Table>[] = [...conditions, ['symbol', '=', name], ...storedRange(status, table)];
  return readBinancePage(query, { table, where, id: 'sequence', time: 'time_ms', fromId }, parameters);
}

function addAccountRoutes(app: FastifyInstance, context: RouteContext): void {
  const { snapshot } = context;
  const accountOf = (request: FastifyRequest): string =>
    storedAccount(accountOfKey(request, needsCaller(context, request), 'x-mbx-apikey'));

  app.get(
    '/myTrades',
    about("list the account's fills", ['symbol'], ['orderId', 'fromId', ...RANGE]),
    async (request, reply) => {
      const where: Condition<'fills'>[] = [
        ['account', '=', accountOf(request)],
        ['order_id', '=', integerOf(parametersOf(request), 'orderId')],
      ];
      const fills = await readExecutions(context, [request, reply], 'fills', where);
      const orderIds = fills.map(({ order_id }) => order_id);
      const pairIds = await findPairIds(context.database.query, accountOf(request), orderIds);
      return fills.map((fill) => ({ ...fillView(fill), orderListId: pairIds.get(fill.order_id) ?? -1 }));
    },
  );

  app.get(
    '/allOrders',
    about("list the account's orders, from orderId on", ['symbol'], ['orderId', ...RANGE]),
    async (request, reply) => {
      const [parameters, account] = [parametersOf(request), accountOf(request)];
      await using history = await snapshot(request, reply, 'account');
      const { query, status } = history;
      const boundary = status.archived.orders;
      const [fromId, { startMs, endMs }] = [integerOf(parameters, 'orderId'), rangeOf(parameters)];
      checkBoundary(reply, boundary, startMs, endMs);
      const where: Condition<'orders'>[] = [
        ['account', '=', account],
        ['symbol', '=', (await symbolOf(history, parameters)).name],
      ];
      const filter = `${IS_LATEST} AND (status = 'open' OR id > ${boundary?.last ?? 0})`;
      const listing = { table: 'orders', where, filter, id: 'order_id', time: 'created_ms', fromId } as const;
      const orders = await readBinancePage<'orders'>(query, listing, parameters);
      // A client may also poll from an old order that is still open.
      if (boundary !== undefined && fromId && fromId <= boundary.last_order_id && orders[0]?.order_id !== fromId)
        throw archivedError(boundary);
      return orders.map(binanceOrder);
    },
  );

  app.get(
    '/order',
    about('get a closed order of the account', ['symbol'], ['orderId', 'origClientOrderId']),
    async (request, reply) => {
      const [parameters, account] = [parametersOf(request), accountOf(request)];
      await using history = await snapshot(request, reply, 'account');
      const { query, status } = history;
      checkBoundary(reply, status.archived.orders);
      const [{ name }, id] = [await symbolOf(history, parameters), integerOf(parameters, 'orderId')];
      const order = await (id === undefined
        ? findClosedOrder(query, account, 'client_order_id', required(parameters, 'origClientOrderId'))
        : findClosedOrder(query, account, 'order_id', `${id}`));
      if (order?.symbol === name) return binanceOrder(order);
      throw new BinanceError(-2013, 'Order does not exist.');
    },
  );
}

function addMarketRoutes(app: FastifyInstance, context: RouteContext): void {
  const { snapshot, clock } = context;
  app.get('/historicalTrades', about('list older trades', ['symbol'], ['fromId', ...RANGE]), async (...call) =>
    (await readExecutions(context, call, 'trades')).map(tradeView),
  );
  app.get(
    '/aggTrades',
    about('list trades in the compressed format', ['symbol'], ['fromId', ...RANGE]),
    async (...call) => (await readExecutions(context, call, 'trades')).map(aggregateView),
  );

  const listCandles = async (request: FastifyRequest, reply: FastifyReply): Promise<unknown[]> => {
    const parameters = parametersOf(request);
    const interval = INTERVALS.find((name) => name === required(parameters, 'interval'));
    if (interval === undefined) throw new BinanceError(-1120, 'Invalid interval.');
    if ((parameters.timeZone ?? '0') !== '0') throw new BinanceError(-1020, "Parameter 'timeZone' is not supported.");
    await using history = await snapshot(request, reply, 'market');
    const { query, status } = history;
    const { name: symbol } = await symbolOf(history, parameters);
    return (await readAllCandles(query, { symbol, interval, ...rangeOf(parameters) }, status.tradesAsOfMs)).map(
      klineView,
    );
  };
  for (const path of ['/klines', '/uiKlines'])
    app.get(path, about('list candles', ['symbol', 'interval'], [...RANGE, 'timeZone']), listCandles);

  app.get('/avgPrice', about('get the average price of the last five minutes', ['symbol']), async (request, reply) => {
    await using history = await snapshot(request, reply, 'market');
    const { query } = history;
    const { name } = await symbolOf(history, parametersOf(request));
    const { average } = await readTicker(query, name, clock.now(), AVERAGE_MINUTES * MINUTE_MS);
    const where: Condition<'trades'>[] = [['symbol', '=', name]];
    const [last] = await readPage(query, { table: 'trades', where, orderBy: 'sequence', isAscending: false, limit: 1 });
    return { mins: AVERAGE_MINUTES, price: padAmount(average), closeTime: last?.time_ms ?? 0 };
  });

  app.get(
    '/ticker/24hr',
    about('summarize the last 24 hours', [], ['symbol', 'symbols', 'tickerType']),
    async (request, reply) => {
      const parameters = parametersOf(request);
      const isMini = parameters.type === 'MINI';
      await using history = await snapshot(request, reply, 'market');
      const { query } = history;
      const names = requestedNames(parameters);
      const symbols = names === undefined ? await listSymbols(history) : [];
      for (const symbol of new Set(names)) symbols.push((await symbolOf(history, { symbol })).name);
      const nowMs = clock.now();
      const views: object[] = [];
      for (const symbol of symbols) {
        const ticker = await readTicker(query, symbol, nowMs);
        const earlier = { symbol, interval: '1m', startMs: undefined, endMs: ticker.start_ms - 1, limit: 1 } as const;
        const [previous] = isMini ? [] : await readCandles(query, earlier);
        views.push(tickerView(symbol, { ...ticker, previousClose: previous?.close ?? '0' }, nowMs, isMini));
      }
      return parameters.symbol === undefined ? views : views[0];
    },
  );
}
