import type { FastifyInstance } from 'fastify';
import { BinanceError } from '../rejections.ts';

type Route = readonly [method: 'GET' | 'POST' | 'PUT' | 'DELETE', path: string];

/** The methods of Binance's WebSocket API that have the parameters and the result of a REST route. */
export const ROUTES: ReadonlyMap<string, Route> = new Map(
  Object.entries({
    ping: ['GET', 'ping'],
    time: ['GET', 'time'],
    exchangeInfo: ['GET', 'exchangeInfo'],
    depth: ['GET', 'depth'],
    'trades.recent': ['GET', 'trades'],
    'trades.historical': ['GET', 'historicalTrades'],
    'trades.aggregate': ['GET', 'aggTrades'],
    klines: ['GET', 'klines'],
    uiKlines: ['GET', 'uiKlines'],
    avgPrice: ['GET', 'avgPrice'],
    'ticker.24hr': ['GET', 'ticker/24hr'],
    'ticker.price': ['GET', 'ticker/price'],
    'ticker.book': ['GET', 'ticker/bookTicker'],
    'order.place': ['POST', 'order'],
    'order.test': ['POST', 'order/test'],
    'order.status': ['GET', 'order'],
    'order.cancel': ['DELETE', 'order'],
    'order.cancelReplace': ['POST', 'order/cancelReplace'],
    'order.amend.keepPriority': ['PUT', 'order/amend/keepPriority'],
    'openOrders.status': ['GET', 'openOrders'],
    'openOrders.cancelAll': ['DELETE', 'openOrders'],
    'orderList.place': ['POST', 'order/oco'],
    'orderList.place.oco': ['POST', 'orderList/oco'],
    'orderList.status': ['GET', 'orderList'],
    'orderList.cancel': ['DELETE', 'orderList'],
    'openOrderLists.status': ['GET', 'openOrderList'],
    'account.status': ['GET', 'account'],
    'account.commission': ['GET', 'account/commission'],
    allOrders: ['GET', 'allOrders'],
    myTrades: ['GET', 'myTrades'],
    'userDataStream.start': ['POST', 'userDataStream'],
    'userDataStream.ping': ['PUT', 'userDataStream'],
    'userDataStream.stop': ['DELETE', 'userDataStream'],
  } as const),
);

/** A response of the WebSocket API, without its `id`. */
export type Response = { readonly status: number } & ({ readonly result: unknown } | { readonly error: unknown });

export interface RestRequest {
  readonly query: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly remoteAddress: string;
}

/** Throws -1020 if the method has no REST route. */
export function routeOf(method: string): Route {
  const route = ROUTES.get(method);
  if (route !== undefined) return route;
  throw new BinanceError(-1020, `The method ${JSON.stringify(method.slice(0, 60))} is not supported.`);
}

/** Runs the route with all its hooks, so that it is authenticated, forwarded and logged like any HTTP request. */
export async function callRoute(app: FastifyInstance, [method, path]: Route, request: RestRequest): Promise<Response> {
  const { query, ...rest } = request;
  const response = await app.inject({ method, url: `/api/v3/${path}?${query}`, ...rest });
  const { statusCode: status, headers } = response;
  if (status !== 200) return { status, error: response.json() };
  const ignored = headers['sluice-ignored'];
  return { status, result: response.json(), ...(ignored !== undefined && { ignored }) };
}
