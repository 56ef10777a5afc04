import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { TRADES_KEPT } from '../exchange/market.ts';
import { MemoryDisk } from '../log/journal/testing/memory-disk.ts';
import { connectOrders } from './binary/client.ts';
import { as, Gateway } from './rest/testing/gateway.ts';

const gateway = new Gateway();
const { call } = gateway;
const place = (account: string, order: object) => call('POST', '/v1/orders', { symbol: 'BIG', ...order }, as(account));
const binance = (method: string, path: string, parameters: Record<string, string>, account = 'alice') =>
  call(method, `/api/v3/${path}?${new URLSearchParams({ symbol: 'BIG', ...parameters })}`, undefined, as(account));

beforeAll(() => gateway.start({ disk: new MemoryDisk(), binary: { port: 0 }, maxPending: 10_000 }));
afterEach(async () => {
  for (const account of ['alice', 'bob']) await binance('DELETE', 'openOrders', {}, account);
});
afterAll(async () => {
  await gateway.stop();
  gateway.remove();
});

describe('cancelReplace with a client order ID that is in use', () => {
  const bid = { side: 'BUY', type: 'LIMIT', timeInForce: 'GTC', price: '7', quantity: '5' };
  const open = async () => (await binance('GET', 'openOrders', {})).body;
  const first = async (id: string, terms = {}) =>
    String((await binance('POST', 'order', { ...bid, newClientOrderId: id, ...terms })).body.orderId);
  const replace = (cancelOrderId: string, newClientOrderId: string, terms = {}) => {
    const ids = { cancelOrderId, newClientOrderId, cancelReplaceMode: 'STOP_ON_FAILURE' };
    return binance('POST', 'order/cancelReplace', { ...bid, ...ids, ...terms });
  };

  it.for(['7', '8'])('leaves one open order at price %s, which the ID still finds', async (price) => {
    const id = `price-${price}`;
    const { status, body } = await replace(await first(id), id, { price });
    const expected = { clientOrderId: id, status: 'NEW', price: `${price}.00000000`, origQty: '5.00000000' };
    expect([status, body]).toMatchObject([
      200,
      { cancelResponse: { status: 'CANCELED', price: '7.00000000' }, newOrderResponse: expected },
    ]);
    expect(await open()).toMatchObject([expected]);
    expect((await binance('GET', 'order', { origClientOrderId: id })).body).toMatchObject(expected);
  });

  it('leaves the requested quantity open after a partial fill', async () => {
    const orderId = await first('partial');
    await place('bob', { side: 'sell', price: '7', quantity: '2' });
    expect((await replace(orderId, 'partial', { quantity: '1' })).status).toBe(200);
    expect((await call('GET', '/v1/depth?symbol=BIG')).body.bids).toEqual([['7', '1']]);
  });

  it.for([{ side: 'SELL' }, { timeInForce: 'IOC' }, { type: 'LIMIT_MAKER' }, { icebergQty: '1' }])(
    'rejects a change to %j and keeps the order',
    async (terms) => {
      const id = Object.keys(terms).join();
      const { body } = await replace(await first(id), id, terms);
      expect(body).toMatchObject({ code: -2022, data: { cancelResult: 'NOT_ATTEMPTED', newOrderResult: 'FAILURE' } });
      expect(body.data.newOrderResponse.msg).toContain('Send a different newClientOrderId');
      expect(await open()).toMatchObject([{ clientOrderId: id, side: 'BUY', type: 'LIMIT' }]);
    },
  );

  it('keeps the order when the book rejects the new price', async () => {
    const orderId = await first('maker', { type: 'LIMIT_MAKER' });
    await place('bob', { side: 'sell', price: '9', quantity: '1' });
    expect((await replace(orderId, 'maker', { type: 'LIMIT_MAKER', price: '9' })).body.code).toBe(-2022);
    expect(await open()).toMatchObject([{ price: '7.00000000' }]);
  });

  it('cancels nothing when the ID belongs to another order that is closed', async () => {
    await binance('DELETE', 'order', { orderId: await first('closed') });
    const { body } = await replace(await first('current'), 'closed');
    expect(body).toMatchObject({ code: -2022, data: { newOrderResponse: { msg: 'Duplicate order sent.' } } });
    expect(await open()).toMatchObject([{ clientOrderId: 'current' }]);
  });

  it('does not report the closed order as the new one under ALLOW_FAILURE', async () => {
    const orderId = await first('gone');
    await binance('DELETE', 'order', { orderId });
    const { body } = await replace(orderId, 'gone', { cancelReplaceMode: 'ALLOW_FAILURE' });
    expect(body).toMatchObject({ code: -2022, data: { cancelResult: 'FAILURE', newOrderResult: 'FAILURE' } });
  });

  it('places nothing twice when a request with a new ID is retried', async () => {
    const orderId = await first('before');
    const send = () => replace(orderId, 'after', { cancelReplaceMode: 'ALLOW_FAILURE' });
    await send();
    expect((await send()).body.data.newOrderResult).toBe('SUCCESS');
    expect(await open()).toMatchObject([{ clientOrderId: 'after' }]);
  });
});

describe('the retry of an order that has traded', () => {
  const offer = (price: string) => place('bob', { side: 'sell', price, quantity: '1' });

  it('has the original fills over REST', async () => {
    await offer('10');
    await offer('11');
    const send = () => place('alice', { side: 'buy', price: '11', quantity: '2', clientOrderId: 'rest' });
    const { body } = await send();
    expect(body.fills).toHaveLength(2);
    const retry = await send();
    expect([retry.status, retry.body]).toEqual([200, body]);
  });

  it('has the original fills over the Binance protocol', async () => {
    await offer('10');
    const send = () => binance('POST', 'order', { side: 'BUY', type: 'MARKET', quantity: '1', newClientOrderId: 'b' });
    const { body } = await send();
    expect(body.fills).toHaveLength(1);
    expect((await send()).body).toEqual(body);
  });

  it('has the fills of each order of an OCO, including those made while it rested', async () => {
    const legs = { stop: { stopPrice: '50', clientOrderId: 'stop' }, limit: { price: '9', clientOrderId: 'limit' } };
    const send = () =>
      call('POST', '/v1/order-pairs', { symbol: 'BIG', side: 'buy', quantity: '1', ...legs }, as('alice'));
    await offer('10');
    await place('alice', { side: 'buy', price: '10', quantity: '1' });
    await send();
    const { fills } = (await offer('9')).body;
    expect((await send()).body).toMatchObject({ stop: { fills: [] }, limit: { status: 'filled', fills } });
  });

  it('has the totals of the fills that the book no longer retains', async () => {
    await offer('10');
    await offer('11');
    const send = () => place('alice', { side: 'buy', price: '11', quantity: '2', clientOrderId: 'old' });
    const { fills } = (await send()).body;
    const credentials = { kind: 'account', text: 'carol' } as const;
    const client = await connectOrders({ port: gateway.service.binaryPort ?? 0, credentials });
    const symbol = client.welcome.symbols.find(({ name }) => name === 'BIG')?.number ?? -1;
    const order = { kind: 'place', symbol, price: 10, quantity: 1 } as const;
    const count = TRADES_KEPT - 1;
    await Promise.all(Array.from({ length: count }, () => client.send({ ...order, side: 1 })));
    await client.send({ ...order, side: 0, quantity: count });
    client.destroy();
    expect((await send()).body).toMatchObject({ fills: [fills[1]], omittedFills: { quantity: '1', value: '10' } });
  });
});
