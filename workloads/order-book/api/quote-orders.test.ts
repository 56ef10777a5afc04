import { expect, test } from 'vitest';
import { parseSymbols } from '../service/symbols.ts';
import { startFundedBook } from './binance/testing/funded-book.ts';

const ORDER = 'symbol=BTCEUR&type=MARKET&side=BUY';
const partial = expect.stringContaining('cover only a part of the amount');

test('quoteOrderQty above the largest order is refused, and not FILLED after a part', async () => {
  const config = parseSymbols('symbols: [{ name: BTC-EUR, tickSize: "0.00000001", lotSize: "1" }]');
  const { call, limit } = await startFundedBook([], { config });
  // Each offer is worth 20,000.
  for (const seller of ['a', 'b', 'c']) await limit(seller, 'SELL', 2e9, 0.00001);
  expect(await call('alice', `POST order?${ORDER}&quoteOrderQty=50000`)).toEqual({
    code: -1013,
    msg: expect.stringContaining('largest quantity of an order, 2147483647'),
  });
  expect(await call('alice', `POST order?${ORDER}&quoteOrderQty=21000`)).toMatchObject({
    status: 'FILLED',
    cummulativeQuoteQty: '21000.00000000',
  });
});

test('quoteOrderQty on a thin book is refused on every route, and not FILLED after a part', async () => {
  const { url, call, limit } = await startFundedBook();
  await limit('bob', 'SELL', 5, 100);
  await limit('bob', 'BUY', 5, 90);
  const order = `${ORDER}&quoteOrderQty=50000`;
  for (const side of ['BUY', 'SELL'])
    expect(await call('alice', `POST order?${order.replace('BUY', side)}`)).toEqual({ code: -2010, msg: partial });
  const replace = `POST order/cancelReplace?${order}&cancelOrderId=1&cancelReplaceMode=ALLOW_FAILURE`;
  expect((await call('alice', replace)).data.newOrderResponse).toMatchObject({ msg: partial });
  const native = await fetch(`${url}/v1/orders`, {
    method: 'POST',
    headers: { 'sluice-account': 'alice', 'content-type': 'application/json' },
    body: JSON.stringify({ symbol: 'BTC-EUR', side: 'buy', type: 'market', quoteQuantity: '50000' }),
  });
  expect(await native.json()).toMatchObject({ code: 'SLUICE_NO_LIQUIDITY', detail: partial });
  await limit('alice', 'SELL', 5, 101);
  const avoidingOwn = `POST order?${ORDER}&quoteOrderQty=600&selfTradePreventionMode=EXPIRE_MAKER`;
  expect(await call('alice', avoidingOwn)).toMatchObject({ msg: partial });
});

test('quoteOrderQty may leave less than the next lot, take the whole book, and be retried', async () => {
  const { call, limit } = await startFundedBook();
  await limit('bob', 'SELL', 1, 100);
  await limit('bob', 'SELL', 0.1, 500);
  // A lot costs 0.01 at the first price and 0.05 at the second.
  const request = `POST order?${ORDER}&quoteOrderQty=100.04&newClientOrderId=once`;
  const { status, orderId } = await call('alice', request);
  expect(status).toBe('FILLED');
  expect(await call('alice', request)).toMatchObject({ orderId });
  expect(await call('alice', `POST order?${ORDER}&quoteOrderQty=50`)).toMatchObject({ status: 'FILLED' });
});
