import type { FastifyInstance } from 'fastify';
import type { Market } from '../../exchange/market.ts';
import { BUY, SELL } from '../../matching/book.ts';
import { Rendered } from '../rest/rendered.ts';
import { averagePriceText, emptyCandle } from '../streams/candles/candle.ts';
import { AVERAGE_MINUTES, MINUTE_MS, rollingPeriod } from '../streams/candles/intervals.ts';
import { RecentCandles } from '../streams/candles/recent-candles.ts';
import { sendJsonText } from '../streams/json-text.ts';
import { bestLevel } from '../streams/levels.ts';
import { amountText } from './amount.ts';
import { needsHistoryError } from './candle-streams.ts';
import { depthText } from './encode.ts';
import type { BinanceOrdersOptions } from './orders.ts';
import {
  about,
  flagOf,
  limitOf,
  type Parameters,
  parametersOf,
  requestedNames,
  required,
  symbolOf,
} from './parameters.ts';
import { BinanceError } from './rejections.ts';
import { symbolStatusOf, symbolView } from './symbol-view.ts';
import { type BinanceSymbols, binanceName } from './symbols.ts';
import { tradeView } from './views.ts';

const MAX_LEVELS = 5_000;
const MAX_TRADES = 1_000;
const SELECTION = ['symbol', 'symbols', 'symbolStatus'] as const;

/**
 * Adds the Binance-compatible market data routes, which clients use to discover symbols and initialize a local book.
 */
export function addBinanceMarket(app: FastifyInstance, options: BinanceOrdersOptions): void {
  const { clock, exchange, symbols, history } = options;
  app.get('/ping', about('test connectivity'), async () => ({}));
  const rendered = new Rendered(() => exchange.sequence);
  app.get('/time', about('get the server time'), async () => ({
    serverTime: clock.now(),
  }));

  app.get(
    '/exchangeInfo',
    about('list the symbols and their trading rules', [], [...SELECTION, 'permissions', 'showPermissionSets']),
    async (request) => {
      const parameters = parametersOf(request);
      const account = request.caller?.subject ?? String(request.headers['x-mbx-apikey'] ?? '');
      const markets = /\bSPOT\b/.test(parameters.permissions || 'SPOT') ? requestedMarkets(symbols, parameters) : [];
      const views = markets.map((market) => ({
        ...symbolView(market, symbols.isListed(market), exchange.risk.of(account, market.number)),
        ...(flagOf(parameters, 'showPermissionSets') === false && { permissionSets: [] }),
      }));
      return { timezone: 'UTC', serverTime: clock.now(), rateLimits: [], exchangeFilters: [], symbols: views };
    },
  );

  app.get(
    '/depth',
    about('get the best price levels and their update ID', ['symbol'], ['limit', 'symbolStatus']),
    async (request, reply) => {
      const parameters = parametersOf(request);
      const market = requestedMarket(symbols, parameters);
      const limit = limitOf(parameters, MAX_LEVELS, 100);
      const text = (): string => depthText(market, exchange.sequence, limit);
      return sendJsonText(reply, rendered.of(`${market.config.name} ${limit}`, text));
    },
  );

  app.get('/trades', about('list recent trades, newest last', ['symbol'], ['limit']), async (request) => {
    const parameters = parametersOf(request);
    const market = symbolOf(symbols, required(parameters, 'symbol'));
    const trades = market.latestTrades(limitOf(parameters, MAX_TRADES, 500));
    return trades.reverse().map((trade) => tradeView(market, trade));
  });

  app.get('/avgPrice', about('get the average price of the last five minutes', ['symbol']), async (request, reply) => {
    const market = symbolOf(symbols, required(parametersOf(request), 'symbol'));
    const period = rollingPeriod(AVERAGE_MINUTES * MINUTE_MS, clock.now());
    const candles = RecentCandles.of(market);
    if (candles.completeFromMs > period.startMs) {
      if (history === undefined) throw needsHistoryError(market, 'the average price');
      return history.forward(request, reply);
    }
    const price = averagePriceText(market.tick, candles.summarize(period) ?? emptyCandle(market.book.lastPrice));
    return { mins: AVERAGE_MINUTES, price, closeTime: market.latestTrades(1)[0]?.timeMs ?? 0 };
  });

  app.get('/ticker/bookTicker', about('get the best bid and ask', [], SELECTION), async (request) => {
    const parameters = parametersOf(request);
    const views = requestedMarkets(symbols, parameters).map(bookTickerView);
    return parameters.symbol === undefined ? views : views[0];
  });

  app.get('/ticker/price', about('get the last trade price', [], SELECTION), async (request) => {
    const parameters = parametersOf(request);
    const views = requestedMarkets(symbols, parameters).map(({ config, book, tick }) => {
      return { symbol: binanceName(config.name), price: amountText(tick, book.lastPrice) };
    });
    return parameters.symbol === undefined ? views : views[0];
  });
}

/** Returns the markets specified by the `symbol` or `symbols` parameter, or all listed markets if neither is set. */
export function requestedMarkets(symbols: BinanceSymbols, parameters: Parameters): Market[] {
  if (parameters.symbol !== undefined) return [requestedMarket(symbols, parameters)];
  const markets = requestedNames(parameters)?.map((name) => symbolOf(symbols, name)) ?? symbols.all();
  return markets.filter((market) => hasStatus(symbols, market, parameters));
}

function requestedMarket(symbols: BinanceSymbols, parameters: Parameters): Market {
  const market = symbolOf(symbols, required(parameters, 'symbol'));
  if (hasStatus(symbols, market, parameters)) return market;
  throw new BinanceError(-1220, "The symbol's status does not match the requested symbolStatus.");
}

function hasStatus(symbols: BinanceSymbols, market: Market, { symbolStatus }: Parameters): boolean {
  return !symbolStatus || symbolStatus === symbolStatusOf(market, symbols.isListed(market));
}

export function bookTickerView(market: Market): object {
  const { tick, lot, config } = market;
  const [bid, bidQuantity] = bestLevel(market, BUY);
  const [ask, askQuantity] = bestLevel(market, SELL);
  return {
    symbol: binanceName(config.name),
    bidPrice: amountText(tick, bid),
    bidQty: amountText(lot, bidQuantity),
    askPrice: amountText(tick, ask),
    askQty: amountText(lot, askQuantity),
  };
}
