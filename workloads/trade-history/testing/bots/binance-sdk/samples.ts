import { routeOf } from '../../../../order-book/api/binance/user-data/methods.ts';
import { StreamClient } from '../../../../order-book/api/private/testing/stream-client.ts';
import type { Json } from '../../../../order-book/api/private/testing/venue.ts';
import { bearer } from '../../../../order-book/api/rest/testing/tokens.ts';
import { fillsInBook } from '../venue/book-record.ts';
import { call, openAccount, type Venue } from '../venue/venue.ts';

/** A response or an event, with the SDK's package and class for it. */
export interface Sample {
  readonly api: 'rest_api' | 'websocket_api' | 'websocket_streams';
  readonly model: string;
  readonly value: unknown;
}

/** Sends a method of the WebSocket API, or its REST route, for which the SDK has another name. */
type Send = (method: string, restName: string, params?: Record<string, string>) => Promise<Json>;

const ACCOUNT = 'sampler';
const symbol = 'BTCEUR';
const STREAMS = {
  trade: 'Trade',
  aggTrade: 'AggTrade',
  bookTicker: 'BookTicker',
  ticker: 'Ticker',
  miniTicker: 'MiniTicker',
  depth: 'DiffBookDepth',
  depth5: 'PartialBookDepth',
  kline_1m: 'Kline',
};

export function modelOfMethod(method: string): string {
  return `${method.replace(/(?:^|\.)(\w)/g, (_, first) => first.toUpperCase())}Response`;
}

/** Provokes every kind of response and event. The book must have an offer at 50,000. */
export async function collectSamples(venue: Venue): Promise<Sample[]> {
  const url = venue.service.target;
  const samples: Sample[] = [];
  const names = Object.keys(STREAMS).map((kind) => `btceur@${kind}`);
  const market = await StreamClient.open(`${url}/stream?streams=${names.join('/')}`);
  const session = await StreamClient.open(`${url}/ws-api/v3`, bearer({ sub: ACCOUNT }));
  const request = async (method: string, params?: object): Promise<Json> => {
    const response = await session.request(method, params);
    if (response.status !== 200) throw new Error(`${method}: ${JSON.stringify(response)}`);
    // The SDK sends only strings as request IDs, and its model of exchangeInfo describes only the result.
    const value = method === 'exchangeInfo' ? response.result : { ...response, id: `${response.id}` };
    samples.push({ api: 'websocket_api', model: modelOfMethod(method), value });
    return response.result;
  };

  await request('session.logon', { apiKey: ACCOUNT });
  await request('userDataStream.subscribe');
  await openAccount(venue, ACCOUNT, { BTC: '1', EUR: '10000' });
  await sendAll(venue, (method, _restName, params) => request(method, params));
  await sendAll(venue, async (method, restName, params) => {
    const [verb, path] = routeOf(method);
    const value = await call(url, ACCOUNT, `${verb} /api/v3/${path}?${new URLSearchParams(params)}`);
    samples.push({ api: 'rest_api', model: `${restName}Response`, value });
    return value;
  });
  for (const method of [
    'ping',
    'session.status',
    'session.subscriptions',
    'userDataStream.unsubscribe',
    'userDataStream.subscribe.signature',
    'session.logout',
  ])
    await request(method);

  for (const type of [
    'executionReport',
    'listStatus',
    'outboundAccountPosition',
    'balanceUpdate',
    'eventStreamTerminated',
  ])
    await session.find(({ event }) => event?.e === type);
  for (const { event: value } of session.messages)
    if (value !== undefined) samples.push({ api: 'websocket_api', model: 'UserDataStreamEventsResponse', value });
  for (const [kind, name] of Object.entries(STREAMS)) {
    const { data: value } = await market.find(({ stream }) => stream === `btceur@${kind}`);
    samples.push({ api: 'websocket_streams', model: `${name}Response`, value });
  }
  for (const { socket } of [market, session]) socket.close();
  return samples;
}

async function sendAll(venue: Venue, send: Send): Promise<void> {
  await sendOrders(send);
  await fillsInBook(venue, ACCOUNT);
  await send('account.status', 'GetAccount');
  await send('account.commission', 'AccountCommission', { symbol });
  await send('allOrders', 'AllOrders', { symbol });
  await send('myTrades', 'MyTrades', { symbol });
  await send('time', 'Time');
  await send('exchangeInfo', 'ExchangeInfo');
  await send('depth', 'Depth', { symbol });
  await send('trades.recent', 'GetTrades', { symbol });
  await send('trades.historical', 'HistoricalTrades', { symbol });
  await send('trades.aggregate', 'AggTrades', { symbol });
  await send('klines', 'Klines', { symbol, interval: '1m' });
  await send('uiKlines', 'UiKlines', { symbol, interval: '1m' });
  await send('avgPrice', 'AvgPrice', { symbol });
  for (const selection of [{ symbol }, {}]) {
    await send('ticker.24hr', 'Ticker24hr', selection);
    await send('ticker.price', 'TickerPrice', selection);
    await send('ticker.book', 'TickerBookTicker', selection);
  }
}

async function sendOrders(send: Send): Promise<void> {
  const bid = { symbol, side: 'BUY', type: 'LIMIT', quantity: '0.01', price: '40000' };
  await send('order.test', 'OrderTest', { ...bid, computeCommissionRates: 'true' });
  await send('order.place', 'NewOrder', { ...bid, price: '50000' });
  const { orderId } = await send('order.place', 'NewOrder', bid);
  await send('order.status', 'GetOrder', { symbol, orderId });
  await send('order.amend.keepPriority', 'OrderAmendKeepPriority', { symbol, orderId, newQty: '0.005' });
  const replacement = { ...bid, cancelOrderId: orderId, cancelReplaceMode: 'STOP_ON_FAILURE' };
  const { newOrderResponse } = await send('order.cancelReplace', 'OrderCancelReplace', replacement);
  await send('order.cancel', 'DeleteOrder', { symbol, orderId: newOrderResponse.orderId });

  const pair = { symbol, side: 'SELL', quantity: '0.01' };
  const legs = { aboveType: 'LIMIT_MAKER', abovePrice: '60000', belowType: 'STOP_LOSS', belowStopPrice: '30000' };
  await send('orderList.place', 'OrderOco', { ...pair, price: '60000', stopPrice: '30000' });
  const { orderListId } = await send('orderList.place.oco', 'OrderListOco', { ...pair, ...legs });
  await send('orderList.status', 'GetOrderList', { orderListId });
  await send('openOrderLists.status', 'OpenOrderList');
  await send('openOrders.status', 'GetOpenOrders');
  await send('orderList.cancel', 'DeleteOrderList', { symbol, orderListId });
  await send('openOrders.cancelAll', 'DeleteOpenOrders', { symbol });
}
