import { CodedError } from '@sluice/kit';
import { accountOf, errors, INTERVALS, type Interval, orderResponse } from '@sluice/order-book/api';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import * as Type from 'typebox';
import { readCandles, readRecentCandles, readTicker } from '../../store/candles.ts';
import { readAllCandles } from '../../store/empty-candles.ts';
import { findClosedOrder, IS_CLOSED, nativeOrder } from '../../store/orders.ts';
import type { Condition } from '../../store/pages.ts';
import { readPositions } from '../../store/positions.ts';
import { storedAccount } from '../../store/schema.ts';
import { findSymbol } from '../../store/symbols.ts';
import { needsCaller, type RouteContext } from '../context.ts';
import { freshnessOf, rejectStalled, type Snapshot } from '../freshness.ts';
import { checkBoundary } from '../listing.ts';
import { type PageQuery, pageFields, pageParameters, rangeOf, rangeParameters, readNativePage } from './paging.ts';
import { route } from './route.ts';
import * as views from './views.ts';

const symbol = Type.String({ maxLength: 256, description: 'The name of the symbol, such as BTC-EUR.' });
const orderId = Type.String({ pattern: '^[1-9]\\d{0,15}$', description: 'Return only the results for this order.' });
const accountParameters = { ...pageParameters, symbol: Type.Optional(symbol), orderId: Type.Optional(orderId) };

interface AccountRoute {
  readonly Querystring: PageQuery & { readonly symbol?: string; readonly orderId?: string; readonly status?: string };
}

interface MarketRoute {
  readonly Querystring: PageQuery & {
    readonly symbol: string;
    readonly interval: Interval;
    readonly includeEmpty?: boolean;
  };
}

export function addAccountRoutes(app: FastifyInstance, context: RouteContext): void {
  const { snapshot } = context;
  const ownerOf = (request: FastifyRequest): string => storedAccount(accountOf(request, needsCaller(context, request)));

  async function conditionsOf(
    history: Snapshot,
    request: FastifyRequest<AccountRoute>,
  ): Promise<Condition<'fills' | 'orders'>[]> {
    const { symbol, orderId } = request.query;
    const account = ownerOf(request);
    if (symbol !== undefined) await findSymbol(history, symbol);
    return [
      ['account', '=', account],
      ['symbol', '=', symbol],
      ['order_id', '=', orderId],
    ];
  }

  app.get<AccountRoute>(
    '/v1/history/fills',
    route("List the account's fills", accountParameters, { fills: Type.Array(views.fillSchema), ...pageFields }),
    async (request, reply) => {
      await using history = await snapshot(request, reply, 'account');
      const where = await conditionsOf(history, request);
      const orderBy = request.query.symbol === undefined ? 'id' : 'sequence';
      const listing = { table: 'fills', where, orderBy } as const;
      const { rows, ...page } = await readNativePage<'fills'>(history, reply, listing, request.query);
      return { fills: rows.map(views.fillView), ...page, ...history.freshness };
    },
  );

  const statusParameter = Type.Optional(
    Type.Enum(['filled', 'cancelled', 'rejected'], { description: 'Return only orders with this status.' }),
  );
  app.get<AccountRoute>(
    '/v1/history/orders',
    route(
      "List the account's closed orders by closing time",
      { ...accountParameters, status: statusParameter },
      { orders: Type.Array(orderResponse), ...pageFields },
    ),
    async (request, reply) => {
      await using history = await snapshot(request, reply, 'account');
      const where = [...(await conditionsOf(history, request)), ['status', '=', request.query.status]] as const;
      const listing = { table: 'orders', where, filter: IS_CLOSED, orderBy: 'id' } as const;
      const { rows, ...page } = await readNativePage<'orders'>(history, reply, listing, request.query);
      return { orders: rows.map(nativeOrder), ...page, ...history.freshness };
    },
  );

  const { schema, ...single } = route('Get a closed order of the account', {}, {});
  app.get<{ Params: { id: string } }>(
    '/v1/history/orders/:id',
    { ...single, schema: { ...schema, params: Type.Object({ id: orderId }), response: { 200: orderResponse } } },
    async (request, reply) => {
      const account = ownerOf(request);
      await using history = await snapshot(request, reply, 'account');
      const { query, status } = history;
      checkBoundary(reply, status.archived.orders);
      const order = await findClosedOrder(query, account, 'order_id', request.params.id);
      if (order !== undefined) return nativeOrder(order);
      rejectStalled(history, context.clock.now());
      throw new CodedError(
        errors.orderNotFound,
        `The account has no closed order ${request.params.id} in the trade history.`,
      );
    },
  );

  app.get(
    '/v1/history/positions',
    route("List the account's positions", {}, { positions: Type.Array(views.positionSchema) }),
    async (request, reply) => {
      const account = ownerOf(request);
      await using history = await snapshot(request, reply, 'account');
      const { query, freshness } = history;
      return { positions: (await readPositions(query, account)).map(views.positionView), ...freshness };
    },
  );
}

export function addMarketRoutes(app: FastifyInstance, { snapshot, clock }: RouteContext): void {
  app.get<MarketRoute>(
    '/v1/history/trades',
    route(
      'List the trades of a symbol',
      { symbol, ...pageParameters },
      { trades: Type.Array(views.tradeSchema), ...pageFields },
    ),
    async (request, reply) => {
      await using history = await snapshot(request, reply, 'market');
      const { name } = await findSymbol(history, request.query.symbol);
      const listing = { table: 'trades', where: [['symbol', '=', name]], orderBy: 'sequence' } as const;
      const { rows, ...page } = await readNativePage(history, reply, listing, request.query);
      return { trades: rows.map(views.tradeView), ...page, ...history.freshness };
    },
  );

  const interval = Type.Enum([...INTERVALS], { description: 'The length of a candle.' });
  const includeEmpty = Type.Optional(Type.Boolean({ description: 'Also return candles for periods without trades.' }));
  app.get<MarketRoute>(
    '/v1/history/candles',
    route(
      'List candles, oldest first',
      { symbol, interval, includeEmpty, ...rangeParameters },
      { candles: Type.Array(views.candleSchema) },
    ),
    async (request, reply) => {
      await using history = await snapshot(request, reply, 'market');
      const { query, status, freshness } = history;
      await findSymbol(history, request.query.symbol);
      const wanted = { ...request.query, ...rangeOf(request.query) };
      const candles = await (wanted.includeEmpty
        ? readAllCandles(query, wanted, status.tradesAsOfMs)
        : readCandles(query, wanted));
      return { candles: candles.map(views.candleView), ...freshness };
    },
  );

  app.get<MarketRoute>(
    '/v1/history/recent-candles',
    route(
      "List the day, hour and minute candles from which the order book's streams start",
      { symbol },
      { candles: Type.Array(views.recentCandleSchema) },
    ),
    async (request, reply) => {
      await using history = await snapshot(request, reply, 'market');
      const { query, freshness } = history;
      const { name } = await findSymbol(history, request.query.symbol);
      return { candles: (await readRecentCandles(query, name, clock.now())).map(views.recentCandleView), ...freshness };
    },
  );

  app.get<MarketRoute>(
    '/v1/history/ticker',
    route('Summarize the last 24 hours', { symbol }, views.tickerSchema.properties),
    async (request, reply) => {
      await using history = await snapshot(request, reply, 'market');
      const { query, freshness } = history;
      const { name } = await findSymbol(history, request.query.symbol);
      return { ...views.tickerView(await readTicker(query, name, clock.now())), ...freshness };
    },
  );

  app.get(
    '/v1/history/status',
    route('Get the progress of the history', {}, views.statusSchema.properties),
    async (request, reply) => {
      await using history = await snapshot(request, reply, 'market');
      const { status, freshness } = history;
      const overall = status.sequence === undefined ? freshness : freshnessOf(status, 'account', clock.now());
      return { ...views.statusView(status), ...overall };
    },
  );
}
