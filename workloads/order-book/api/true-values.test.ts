import { afterAll, beforeAll, expect, test } from 'vitest';
import { StreamClient } from './private/testing/stream-client.ts';
import { Venue } from './private/testing/venue.ts';
import { bearer } from './rest/testing/tokens.ts';

// Fields of the compatibility APIs for which a constant would mislead a client.

const venue = new Venue();
beforeAll(() => venue.start(1));
afterAll(() => venue.stop());

test('an order without a client ID has a generated one, which finds, amends and cancels it', async () => {
  await venue.fund('alice');
  const session = await StreamClient.open(`${venue.url}/ws-api/v3`, bearer({ sub: 'alice' }));
  const send = async (method: string, params: object) => {
    const { result, error } = await session.request(method, { symbol: 'BTCEUR', ...params });
    expect(error).toBeUndefined();
    return result;
  };
  await session.request('userDataStream.subscribe');
  const { orderId, clientOrderId } = await send('order.place', { side: 'BUY', type: 'LIMIT', quantity: 2, price: 1 });
  expect(clientOrderId).toBe(`sluice-${orderId}`);
  const named = { origClientOrderId: clientOrderId };
  expect(await send('order.status', named)).toMatchObject({ orderId, clientOrderId });
  const byOther = venue.call('bob', 'GET', `/api/v3/order?symbol=BTCEUR&origClientOrderId=${clientOrderId}`);
  await expect(byOther).rejects.toThrow('-2013');
  expect(await send('order.amend.keepPriority', { ...named, newQty: 1 })).toMatchObject({ amendedOrder: named });
  expect(await send('order.cancel', named)).toMatchObject({ ...named, status: 'CANCELED' });
  const canceled = await session.find(({ event }) => event?.x === 'CANCELED');
  expect(canceled.event).toMatchObject({ c: clientOrderId, C: clientOrderId });

  // A stop order needs a last price.
  for (const side of ['buy', 'sell']) await venue.place('alice', side, '100', '1');
  const list = await send('orderList.place', { side: 'SELL', quantity: 1, price: 900, stopPrice: 1 });
  expect(list.listClientOrderId).toBe(`sluice-list-${list.orderListId}`);
  expect((await session.find(({ event }) => event?.e === 'listStatus')).event).toMatchObject({
    C: list.listClientOrderId,
    O: [{ c: list.orders[0].clientOrderId }, { c: list.orders[1].clientOrderId }],
  });
});

test('a blocked account has canTrade: false', async () => {
  const account = () => venue.call('carol', 'GET', '/api/v3/account');
  expect(await account()).toMatchObject({ canTrade: true, updateTime: expect.any(Number) });
  await venue.call('admin', 'PUT', '/v1/accounts/carol/kill-switch', { on: true });
  expect(await account()).toMatchObject({ canTrade: false });
});

test('a Coinbase read of a charged order has its fees in the quote asset, or none once its trades are evicted', async () => {
  await venue.fund('dave', 'erin');
  const sold = await venue.place('dave', 'sell', '100', '1');
  await venue.place('dave', 'sell', '200', '1');
  const bought = await venue.place('erin', 'buy', '200', '2');
  const feesOf = async (account: string, id: string) => (await venue.call(account, 'GET', `/orders/${id}`)).fill_fees;
  // The maker pays 0.1% of 100, and the taker 0.2% of 300.
  expect(Number(await feesOf('dave', sold.id))).toBe(0.1);
  expect(Number(await feesOf('erin', bought.id))).toBe(0.6);
  const [btc] = await venue.call('erin', 'GET', '/accounts');
  expect(btc).toMatchObject({ currency: 'BTC', balance: '101.99600000', hold: '0.00000000' });

  await venue.place('dave', 'sell', '100', '0.999', { displayQuantity: '0.001' });
  await venue.place('erin', 'buy', '100', '0.999');
  expect(await feesOf('erin', bought.id)).toBeUndefined();
});

test('a WebSocket API response has rateLimits, unless the request or the connection declines them', async () => {
  const usual = await StreamClient.open(`${venue.url}/ws-api/v3`);
  const declining = await StreamClient.open(`${venue.url}/ws-api/v3?returnRateLimits=false`);
  expect(await usual.request('session.status')).toMatchObject({ rateLimits: [], result: { returnRateLimits: true } });
  expect(await usual.request('unknown')).toMatchObject({ rateLimits: [] });
  expect(await usual.request('ping', { returnRateLimits: false })).not.toHaveProperty('rateLimits');
  expect(await declining.request('ping')).not.toHaveProperty('rateLimits');
  expect(await declining.request('ping', { returnRateLimits: true })).toMatchObject({ rateLimits: [] });
});

test.for(['asset/tradeFee', 'capital/config/getall'])('/sapi/v1/%s requires a signature', async (path) => {
  const { id } = await venue.createKey('alice');
  const url = `${venue.url}/sapi/v1/${path}`;
  expect((await fetch(url)).status).toBe(401);
  expect(await (await fetch(url, { headers: { 'x-mbx-apikey': id } })).json()).toMatchObject({ code: -1102 });
});
