import { CodedError, codedErrorOf, createProblemLog, notFoundError } from '@sluice/kit';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import {
  about,
  type Parameters,
  parametersOf,
  requestedNames,
  required,
} from '../../../order-book/api/binance/parameters.ts';
import { BinanceError, binanceRejection, sendBinanceError } from '../../../order-book/api/binance/rejections.ts';
import { accountOf } from '../../../order-book/api/streams/account.ts';
import { errors } from '../../../order-book/errors.ts';
import { historyErrors } from '../../errors.ts';
import { INTERVALS, readCandles, readTicker } from '../../store/candles.ts';
import type { Query } from '../../store/database.ts';
import type { Condition } from '../../store/pages.ts';
import { storedAccount, type TradeRow } from '../../store/schema.ts';
import { findSymbol, listSymbols } from '../../store/symbols.ts';
import { type RouteContext, requireAccounts } from '../context.ts';
import { integerOf, rangeOf, readBinancePage } from './paging.ts';
import { aggregateView, fillView, klineView, tickerView, tradeView } from './views.ts';

const RANGE = ['startTime', 'endTime', 'limit'] as const;
const BY_TRADE = { id: 'sequence', time: 'time_ms' } as const;
/** Codes that make clients retry. The book's code for a rate limit refers to orders. */
const RETRY_CODES: ReadonlyMap<string, number> = new Map([
  [errors.rateLimited.code, -1003],
  [historyErrors.unavailable.code, -1001],
  [historyErrors.noAccounts.code, -1001],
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
    if (code === undefined) sendBinanceError(error, request, reply);
    else
      sendBinanceError(
        new BinanceError(code, error.message, { status: error.status }),
        request,
        reply.header('retry-after', '1'),
      );
  });
  addAccountRoutes(app, context);
  addMarketRoutes(app, context);
}

function symbolOf(query: Query, parameters: Parameters): Promise<string> {
  return findSymbol(query, required(parameters, 'symbol'), 'binance_name');
}

function addAccountRoutes(app: FastifyInstance, { database, secured }: RouteContext): void {
  const { query } = database;
  async function conditionsOf(request: FastifyRequest): Promise<Condition<'fills' | 'orders'>[]> {
    const account = storedAccount(accountOf(request, secured, 'x-mbx-apikey'));
    await requireAccounts(database);
    return [
      ['account', '=', account],
      ['symbol', '=', await symbolOf(query, parametersOf(request))],
    ];
  }

  app.get(
    '/myTrades',
    about("list the account's fills", ['symbol'], ['orderId', 'fromId', ...RANGE]),
    async (request) => {
      const parameters = parametersOf(request);
      const where: Condition<'fills'>[] = [
        ...(await conditionsOf(request)),
        ['order_id', '=', integerOf(parameters, 'orderId')],
      ];
      const fromId = integerOf(parameters, 'fromId');
      return (await readBinancePage(query, { table: 'fills', where, ...BY_TRADE, fromId }, parameters)).map(fillView);
    },
  );

  app.get(
    '/allOrders',
    about("list the account's closed orders, from orderId on", ['symbol'], ['orderId', ...RANGE]),
    async (request) => {
      const parameters = parametersOf(request);
      const listing = {
        table: 'orders',
        id: 'order_id',
        time: 'created_ms',
        fromId: integerOf(parameters, 'orderId'),
      } as const;
      const orders = await readBinancePage<'orders'>(
        query,
        { ...listing, where: await conditionsOf(request) },
        parameters,
      );
      return orders.map(({ binance }) => JSON.parse(binance));
    },
  );
}

function addMarketRoutes(app: FastifyInstance, { database: { query }, clock }: RouteContext): void {
  async function tradesOf(parameters: Parameters): Promise<TradeRow[]> {
    const where: Condition<'trades'>[] = [['symbol', '=', await symbolOf(query, parameters)]];
    return readBinancePage(
      query,
      { table: 'trades', where, ...BY_TRADE, fromId: integerOf(parameters, 'fromId') },
      parameters,
    );
  }

  app.get('/historicalTrades', about('list older trades', ['symbol'], ['fromId', ...RANGE]), async (request) =>
    (await tradesOf(parametersOf(request))).map(tradeView),
  );
  app.get(
    '/aggTrades',
    about('list trades in the compressed format', ['symbol'], ['fromId', ...RANGE]),
    async (request) => (await tradesOf(parametersOf(request))).map(aggregateView),
  );

  app.get('/klines', about('list candles', ['symbol', 'interval'], RANGE), async (request) => {
    const parameters = parametersOf(request);
    const interval = INTERVALS.find((name) => name === required(parameters, 'interval'));
    if (interval === undefined) throw new BinanceError(-1120, 'Invalid interval.');
    if ((parameters.timeZone ?? '0') !== '0') throw new BinanceError(-1020, "Parameter 'timeZone' is not supported.");
    const symbol = await symbolOf(query, parameters);
    return (await readCandles(query, { symbol, interval, ...rangeOf(parameters) })).map(klineView);
  });

  app.get('/ticker/24hr', about('summarize the last 24 hours', [], ['symbol', 'symbols']), async (request) => {
    const parameters = parametersOf(request);
    const names = requestedNames(parameters);
    const symbols = names === undefined ? await listSymbols(query) : [];
    for (const symbol of new Set(names)) symbols.push(await symbolOf(query, { symbol }));
    const nowMs = clock.now();
    const views: object[] = [];
    for (const symbol of symbols) views.push(tickerView(symbol, await readTicker(query, symbol, nowMs), nowMs));
    return parameters.symbol === undefined ? views : views[0];
  });
}
