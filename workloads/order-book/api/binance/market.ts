import type { Clock } from '@sluice/runtime/clock';
import type { FastifyInstance } from 'fastify';
import type { Exchange } from '../../exchange/exchange.ts';
import type { Market } from '../../exchange/market.ts';
import { BUY, SELL } from '../../matching/book.ts';
import { Rendered } from '../rest/rendered.ts';
import { sendJsonText } from '../streams/json-text.ts';
import { bestLevel } from '../streams/levels.ts';
import { amountText } from './amount.ts';
import { depthText } from './encode.ts';
import { about, limitOf, type Parameters, parametersOf, requestedNames, required, symbolOf } from './parameters.ts';
import { symbolView } from './symbol-view.ts';
import { type BinanceSymbols, binanceName } from './symbols.ts';
import { tradeView } from './views.ts';

const MAX_LEVELS = 5_000;
const MAX_TRADES = 1_000;

/**
 * Adds the Binance-compatible market data routes, which clients use to discover symbols and initialize a local book.
 */
export function addBinanceMarket(
  app: FastifyInstance,
  clock: Clock,
  exchange: Exchange,
  symbols: BinanceSymbols,
): void {
  app.get('/ping', about('test connectivity'), async () => ({}));
  const rendered = new Rendered(() => exchange.sequence);
  app.get('/time', about('get the server time'), async () => ({
    serverTime: clock.now(),
  }));

  app.get(
    '/exchangeInfo',
    about('list the symbols and their trading rules', [], ['symbol', 'symbols']),
    async (request) => {
      const listed = symbols.all();
      const account = request.caller?.subject ?? String(request.headers['x-mbx-apikey'] ?? '');
      const views = requestedMarkets(symbols, parametersOf(request)).map((market) =>
        symbolView(market, listed.includes(market), exchange.risk.of(account, market.number)),
      );
      return { timezone: 'UTC', serverTime: clock.now(), rateLimits: [], exchangeFilters: [], symbols: views };
    },
  );

  app.get(
    '/depth',
    about('get the best price levels and their update ID', ['symbol'], ['limit']),
    async (request, reply) => {
      const parameters = parametersOf(request);
      const market = symbolOf(symbols, required(parameters, 'symbol'));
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

  app.get('/ticker/bookTicker', about('get the best bid and ask', [], ['symbol', 'symbols']), async (request) => {
    const parameters = parametersOf(request);
    const views = requestedMarkets(symbols, parameters).map(bookTickerView);
    return parameters.symbol === undefined ? views : views[0];
  });

  app.get('/ticker/price', about('get the last trade price', [], ['symbol', 'symbols']), async (request) => {
    const parameters = parametersOf(request);
    const views = requestedMarkets(symbols, parameters).map(({ config, book, tick }) => {
      return { symbol: binanceName(config.name), price: amountText(tick, book.lastPrice) };
    });
    return parameters.symbol === undefined ? views : views[0];
  });
}

/** Returns the markets specified by the `symbol` or `symbols` parameter, or all listed markets if neither is set. */
function requestedMarkets(symbols: BinanceSymbols, parameters: Parameters): Market[] {
  return requestedNames(parameters)?.map((name) => symbolOf(symbols, name)) ?? symbols.all();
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
