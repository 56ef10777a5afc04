import { expect, test } from 'vitest';
import { parseSymbols } from '../../service/symbols.ts';
import { startFundedBook } from './testing/funded-book.ts';

const ORDER = 'symbol=BTCEUR&type=MARKET&side=BUY';

test('quoteOrderQty above the largest order is EXPIRED, and not FILLED after a part', async () => {
  const config = parseSymbols('symbols: [{ name: BTC-EUR, tickSize: "0.00000001", lotSize: "1" }]');
  const { call, limit } = await startFundedBook([], { config });
  // Each offer is worth 20,000.
  for (const seller of ['a', 'b', 'c']) await limit(seller, 'SELL', 2e9, 0.00001);
  expect(await call('alice', `POST order?${ORDER}&quoteOrderQty=50000`)).toMatchObject({
    status: 'EXPIRED',
    executedQty: '2147483647.00000000',
  });
  expect(await call('alice', `POST order?${ORDER}&quoteOrderQty=21000`)).toMatchObject({
    status: 'FILLED',
    cummulativeQuoteQty: '21000.00000000',
  });
});

test('quoteOrderQty on a thin book is EXPIRED, and not FILLED after a part', async () => {
  const { call, limit } = await startFundedBook();
  await limit('bob', 'SELL', 5, 100);
  await limit('bob', 'BUY', 5, 90);
  for (const side of ['BUY', 'SELL']) {
    const placed = await call('alice', `POST order?${ORDER.replace('BUY', side)}&quoteOrderQty=50000`);
    expect(placed).toMatchObject({ status: 'EXPIRED', executedQty: '5.00000000' });
    expect(await call('alice', `GET order?symbol=BTCEUR&orderId=${placed.orderId}`)).toMatchObject({
      status: 'EXPIRED',
    });
  }
});

test('quoteOrderQty may leave less than the next lot, take the whole book, and be retried', async () => {
  const { call, limit } = await startFundedBook();
  await limit('bob', 'SELL', 1, 100);
  await limit('bob', 'SELL', 0.1, 150);
  // A lot costs 0.01 at the first price and 0.015 at the second.
  const request = `POST order?${ORDER}&quoteOrderQty=100.014&newClientOrderId=once`;
  const { status, orderId } = await call('alice', request);
  expect(status).toBe('FILLED');
  expect(await call('alice', request)).toMatchObject({ orderId });
  expect(await call('alice', `POST order?${ORDER}&quoteOrderQty=15`)).toMatchObject({ status: 'FILLED' });
});
