import type { FastifyInstance } from 'fastify';
import type { HistoryProxy } from '../history-proxy.ts';
import { bookTickerView } from './market.ts';
import { about } from './parameters.ts';
import type { BinanceSymbols } from './symbols.ts';

/** Adds the Binance-compatible routes that the trade history serves. Its own API description has their parameters. */
export function addBinanceHistory(app: FastifyInstance, history: HistoryProxy, symbols: BinanceSymbols): void {
  const route = about('forwarded to the trade history');
  for (const path of ['/myTrades', '/allOrders', '/historicalTrades', '/aggTrades', '/klines'])
    app.get(path, route, (request, reply) => history.forward(request, reply));

  const withQuotes = (ticker: { readonly symbol: string }): object => {
    const market = symbols.find(ticker.symbol);
    return { ...ticker, ...(market && bookTickerView(market)) };
  };
  const edit = (body: string): string => {
    const tickers = JSON.parse(body);
    return JSON.stringify(Array.isArray(tickers) ? tickers.map(withQuotes) : withQuotes(tickers));
  };
  app.get('/ticker/24hr', route, (request, reply) => history.forward(request, reply, { edit }));
}
