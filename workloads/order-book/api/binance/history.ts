import type { FastifyInstance } from 'fastify';
import { MIN_SEQUENCE_HEADER } from '../fresh-reads.ts';
import { amountText } from './amount.ts';
import { bookTickerView, requestedMarkets } from './market.ts';
import type { BinanceOrdersOptions } from './orders.ts';
import { about, parametersOf } from './parameters.ts';

/** Adds the Binance-compatible routes that the trade history serves. Its own API description has their parameters. */
export function addBinanceHistory(app: FastifyInstance, { history, symbols, exchange }: BinanceOrdersOptions): void {
  if (history === undefined) return;
  const route = { schema: about('forwarded to the trade history').schema };
  for (const path of ['/allOrders', '/historicalTrades', '/aggTrades', '/klines', '/uiKlines'])
    app.get(path, route, (request, reply) => {
      const market = symbols.find(parametersOf(request).symbol ?? '');
      return history.forward(request, reply, { markets: market === undefined ? [] : [market] });
    });

  app.get('/myTrades', route, (request, reply) => {
    // A bot reads the fees of an order once, right after it has filled, so a fill that is missing stays wrong for good.
    const waits = exchange.ledger.isOn && request.headers[MIN_SEQUENCE_HEADER] === undefined;
    return history.forward(request, reply, waits ? { headers: { [MIN_SEQUENCE_HEADER]: `${exchange.sequence}` } } : {});
  });

  app.get('/ticker/24hr', route, (request, reply) => {
    const parameters = parametersOf(request);
    const markets = requestedMarkets(symbols, parameters);
    const complete = (ticker: { readonly symbol: string }): object[] => {
      const market = symbols.find(ticker.symbol);
      if (parameters.symbolStatus && (market === undefined || !markets.includes(market))) return [];
      if (market === undefined || parameters.type === 'MINI') return [ticker];
      const lastQty = amountText(market.lot, market.latestTrades(1)[0]?.quantity ?? 0);
      return [{ ...ticker, ...bookTickerView(market), lastQty }];
    };
    const edit = (body: string): string => {
      const tickers = JSON.parse(body);
      return JSON.stringify(Array.isArray(tickers) ? tickers.flatMap(complete) : complete(tickers)[0]);
    };
    // Only the book knows the status of a symbol.
    const path = request.url.replace(/(?<=[?&])symbolStatus=[^&]*&?/, '');
    return history.forward(request, reply, { path, markets, edit });
  });
}
