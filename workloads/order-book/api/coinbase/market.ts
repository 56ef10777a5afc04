import { reportIgnored } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { FastifyInstance, FastifyReply } from 'fastify';
import * as Type from 'typebox';
import { marketOf } from '../../admission/rejections.ts';
import type { Exchange } from '../../exchange/exchange.ts';
import type { Market } from '../../exchange/market.ts';
import type { Trade } from '../../exchange/trade.ts';
import { BUY, SELL } from '../../matching/book.ts';
import { Rendered } from '../rest/rendered.ts';
import { assetsOf } from '../streams/assets.ts';
import { sendJsonText } from '../streams/json-text.ts';
import { bestLevel } from '../streams/levels.ts';
import type { CoinbaseChannels } from './channels.ts';
import { isoTime, orderBookText } from './encode.ts';
import { productView, tradeView } from './views.ts';

const MAX_TRADES = 1_000;

export interface CoinbaseMarketOptions {
  readonly clock: Clock;
  readonly exchange: Exchange;
  readonly listed: ReadonlySet<string>;
  readonly channels: CoinbaseChannels;
}

/** Registers the Coinbase-compatible market data routes. */
export function addCoinbaseMarket(app: FastifyInstance, options: CoinbaseMarketOptions): void {
  const { clock, exchange, listed, channels } = options;
  const rendered = new Rendered(() => exchange.sequence);
  const markets = (): Market[] => [...exchange.markets.values()];

  app.get('/time', { schema: { summary: 'Coinbase-compatible: get the server time' } }, async () => {
    const nowMs = clock.now();
    return { iso: isoTime(nowMs), epoch: nowMs / 1_000 };
  });

  app.get(
    '/currencies',
    { schema: { summary: 'Coinbase-compatible: list the currencies of all products' } },
    async () => {
      const assets = new Set<string>();
      for (const { config } of markets()) {
        const { base, quote } = assetsOf(config.name);
        assets.add(base);
        if (quote !== '') assets.add(quote);
      }
      return Array.from(assets, (id) => ({ id, name: id, status: 'online', details: {}, supported_networks: [] }));
    },
  );

  app.get('/products', { schema: { summary: 'Coinbase-compatible: list the products (symbols)' } }, async () => {
    return inProductOrder(exchange).map((market) => productView(market, listed.has(market.config.name)));
  });

  app.get<{ Params: { id: string } }>(
    '/products/:id',
    { schema: { summary: 'Coinbase-compatible: get a product (symbol)' } },
    async ({ params: { id } }) => productView(marketOf(exchange, id), listed.has(id)),
  );

  app.get<{ Params: { id: string }; Querystring: { level: 1 | 2 | 3 } }>(
    '/products/:id/book',
    {
      schema: {
        summary:
          'Coinbase-compatible: get the best bid and ask (level 1), all price levels (level 2) or all orders (level 3)',
        querystring: Type.Object({ level: Type.Optional(Type.Integer({ minimum: 1, maximum: 3, default: 1 })) }),
      },
    },
    async ({ params: { id }, query: { level } }, reply) => {
      const market = marketOf(exchange, id);
      const { sequence } = channels.product(market).feed;
      const text = (): string => orderBookText(market, level, sequence);
      return sendJsonText(reply, rendered.of(`${id} ${level} ${sequence}`, text));
    },
  );

  app.get<{ Params: { id: string }; Querystring: TradesQuery }>(
    '/products/:id/trades',
    {
      schema: {
        summary: 'Coinbase-compatible: list recent trades, newest first',
        querystring: Type.Object({
          limit: Type.Optional(Type.Integer({ minimum: 1, maximum: MAX_TRADES, default: 100 })),
          after: Type.Optional(Type.Unknown({ description: 'Return trades older than the trade with this ID.' })),
          before: Type.Optional(Type.Unknown({ description: 'Return trades newer than the trade with this ID.' })),
        }),
      },
    },
    async ({ params: { id }, query }, reply) => {
      const market = marketOf(exchange, id);
      return pageOfTrades(market, query, reply).map((trade) => tradeView(market, trade));
    },
  );

  app.get<{ Params: { id: string } }>(
    '/products/:id/ticker',
    { schema: { summary: 'Coinbase-compatible: get the last trade, best bid and best ask' } },
    async ({ params: { id } }) => tickerView(marketOf(exchange, id)),
  );
}

/** ccxt names a market after the first two parts of its ID, and keeps the last match, so BTC-USD-PERP must precede BTC-USD. */
function inProductOrder({ markets }: Exchange): Market[] {
  const extendsAnother = ({ config }: Market): boolean => markets.has(/^([^-]+-[^-]+)-/.exec(config.name)?.[1] ?? '');
  return [...markets.values()].sort((a, b) => Number(extendsAnother(b)) - Number(extendsAnother(a)));
}

interface TradesQuery {
  readonly limit: number;
  readonly after?: unknown;
  readonly before?: unknown;
}

/** Selects among the retained trades, newest first, and sets the cursors of the adjacent pages. */
function pageOfTrades(market: Market, query: TradesQuery, reply: FastifyReply): Trade[] {
  const [after, before] = (['after', 'before'] as const).map((name) => {
    if (/^\d+$/.test(String(query[name]))) return Number(query[name]);
    if (query[name] !== undefined) reportIgnored(reply, name);
    return undefined;
  });
  const between = market
    .latestTrades((after ?? before) === undefined ? query.limit : MAX_TRADES)
    .filter(({ sequence }) => sequence < (after ?? Number.POSITIVE_INFINITY) && sequence > (before ?? 0));
  const page = after === undefined ? between.slice(-query.limit) : between.slice(0, query.limit);
  if (page.length > 0) reply.headers({ 'cb-before': page[0]?.sequence, 'cb-after': page.at(-1)?.sequence });
  return page;
}

function tickerView(market: Market): object {
  const { tick, lot } = market;
  const [last] = market.latestTrades(1);
  return {
    ...(last !== undefined && {
      trade_id: last.sequence,
      price: tick.format(last.price),
      size: lot.format(last.quantity),
      time: isoTime(last.timeMs),
    }),
    bid: tick.format(bestLevel(market, BUY)[0]),
    ask: tick.format(bestLevel(market, SELL)[0]),
  };
}
