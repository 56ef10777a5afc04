import { CodedError, serviceErrors } from '@sluice/kit';
import type { FastifyInstance, FastifyRequest, RouteShorthandOptions } from 'fastify';
import * as Type from 'typebox';
import { accountOf } from '../../../order-book/api/rest/request.ts';
import { orderResponse } from '../../../order-book/api/rest/responses.ts';
import { errors } from '../../../order-book/errors.ts';
import { historyErrors } from '../../errors.ts';
import { INTERVALS, type Interval, readCandles, readTicker } from '../../store/candles.ts';
import { listGaps } from '../../store/gaps.ts';
import type { Condition } from '../../store/pages.ts';
import { storedAccount } from '../../store/schema.ts';
import { findSymbol } from '../../store/symbols.ts';
import { type RouteContext, requireAccounts } from '../context.ts';
import { type PageQuery, pageFields, pageParameters, rangeOf, rangeParameters, readNativePage } from './paging.ts';
import * as views from './views.ts';

const symbol = Type.String({ maxLength: 256, description: 'The name of the symbol, such as BTC-EUR.' });
const accountParameters = {
  ...pageParameters,
  symbol: Type.Optional(symbol),
  orderId: Type.Optional(
    Type.String({ pattern: '^[1-9]\\d{0,15}$', description: 'Return only the results for this order.' }),
  ),
};

interface AccountRoute {
  readonly Querystring: PageQuery & { readonly symbol?: string; readonly orderId?: string; readonly status?: string };
}

interface MarketRoute {
  readonly Querystring: PageQuery & { readonly symbol: string; readonly interval: Interval };
}

function route(summary: string, parameters: Type.TProperties, response: Type.TProperties): RouteShorthandOptions {
  const { unavailable, noAccounts } = historyErrors;
  return {
    schema: { summary, querystring: Type.Object(parameters), response: { 200: Type.Object(response) } },
    config: { errors: [unavailable, noAccounts, errors.unknownSymbol, errors.invalidAccount, errors.rateLimited] },
    preValidation: async ({ query }) => {
      const unknown = Object.keys(query ?? {}).find((name) => !Object.hasOwn(parameters, name));
      if (unknown === undefined) return;
      const message = `The query parameter ${JSON.stringify(unknown)} is unknown. This route accepts: ${Object.keys(parameters).join(', ') || 'none'}.`;
      throw new CodedError(serviceErrors.invalidRequest, message);
    },
  };
}

export function addAccountRoutes(app: FastifyInstance, { database, positions, secured }: RouteContext): void {
  const { query } = database;
  async function conditionsOf(request: FastifyRequest<AccountRoute>): Promise<Condition<'fills' | 'orders'>[]> {
    const { symbol, orderId } = request.query;
    const account = storedAccount(accountOf(request, secured));
    await requireAccounts(database);
    if (symbol !== undefined) await findSymbol(query, symbol);
    return [
      ['account', '=', account],
      ['symbol', '=', symbol],
      ['order_id', '=', orderId],
    ];
  }

  app.get<AccountRoute>(
    '/v1/history/fills',
    route("List the account's fills", accountParameters, { fills: Type.Array(views.fillSchema), ...pageFields }),
    async (request) => {
      const where = await conditionsOf(request);
      const orderBy = request.query.symbol === undefined ? 'id' : 'sequence';
      const { rows, ...page } = await readNativePage<'fills'>(query, { table: 'fills', where, orderBy }, request.query);
      return { fills: rows.map(views.fillView), ...page };
    },
  );

  const status = Type.Optional(
    Type.Enum(['filled', 'cancelled', 'rejected'], { description: 'Return only orders with this status.' }),
  );
  app.get<AccountRoute>(
    '/v1/history/orders',
    route(
      "List the account's closed orders by closing time",
      { ...accountParameters, status },
      { orders: Type.Array(orderResponse), ...pageFields },
    ),
    async (request) => {
      const where: Condition<'orders'>[] = [...(await conditionsOf(request)), ['status', '=', request.query.status]];
      const { rows, ...page } = await readNativePage(query, { table: 'orders', where, orderBy: 'id' }, request.query);
      return { orders: rows.map(({ native }) => JSON.parse(native)), ...page };
    },
  );

  const complete = Type.Boolean({ description: 'False if the history lacks commands, and therefore possibly fills.' });
  app.get(
    '/v1/history/positions',
    route("List the account's positions", {}, { positions: Type.Array(views.positionSchema), complete }),
    async (request) => {
      const account = storedAccount(accountOf(request, secured));
      const found = await positions(await requireAccounts(database), account);
      const gaps = await listGaps(query);
      return { positions: found.map(views.positionView), complete: gaps.every(({ kind }) => kind !== 'commands') };
    },
  );
}

export function addMarketRoutes(app: FastifyInstance, { database, clock }: RouteContext): void {
  const { query } = database;
  app.get<MarketRoute>(
    '/v1/history/trades',
    route(
      'List the trades of a symbol',
      { symbol, ...pageParameters },
      { trades: Type.Array(views.tradeSchema), ...pageFields },
    ),
    async (request) => {
      const where: Condition<'trades'>[] = [['symbol', '=', await findSymbol(query, request.query.symbol)]];
      const { rows, ...page } = await readNativePage(
        query,
        { table: 'trades', where, orderBy: 'sequence' },
        request.query,
      );
      return { trades: rows.map(views.tradeView), ...page };
    },
  );

  const interval = Type.Enum([...INTERVALS], { description: 'The length of a candle.' });
  app.get<MarketRoute>(
    '/v1/history/candles',
    route(
      'List candles, oldest first',
      { symbol, interval, ...rangeParameters },
      { candles: Type.Array(views.candleSchema) },
    ),
    async (request) => {
      await findSymbol(query, request.query.symbol);
      const candles = await readCandles(query, { ...request.query, ...rangeOf(request.query) });
      return { candles: candles.map(views.candleView) };
    },
  );

  app.get<MarketRoute>(
    '/v1/history/ticker',
    route('Summarize the last 24 hours', { symbol }, views.tickerSchema.properties),
    async (request) =>
      views.tickerView(await readTicker(query, await findSymbol(query, request.query.symbol), clock.now())),
  );

  app.get('/v1/history/status', route('Get the progress of the history', {}, views.statusSchema.properties), async () =>
    views.statusView(await database.state(), await listGaps(query)),
  );
}
