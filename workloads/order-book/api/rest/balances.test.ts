import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, test } from 'vitest';
import { parseSymbols } from '../../service/symbols.ts';
import { as, Gateway } from './testing/gateway.ts';

const gateway = new Gateway();
const { call } = gateway;
afterAll(() => gateway.remove());

const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }];
const assets = [
  { name: 'BTC', decimals: 8 },
  { name: 'EUR', decimals: 6 },
];
const settings = (more: object = {}) => {
  const file = { symbols: [{ ...symbols[0], fees: { maker: '0.1%', taker: '0.25%' } }], balances: { assets }, ...more };
  return { symbols, balances: parseSymbols(JSON.stringify(file)).balances };
};

let transfers = 0;
const transfer = (type: string, account: string, amount: unknown, asset = 'EUR', id = `t${++transfers}`) =>
  call('POST', '/v1/transfers', { id, type, account, asset, amount });
const order = (account: string, terms: object) =>
  call('POST', '/v1/orders', { symbol: 'BTC-EUR', ...terms }, as(account));
const sell = (price: string, quantity: string, more = {}) =>
  order('seller', { side: 'sell', price, quantity, ...more });
const marketBuy = (terms: object) => order('buyer', { side: 'buy', type: 'market', ...terms });

/** Returns `available+held` by asset, without trailing zeros. */
async function balances(account: string) {
  const { body } = await call('GET', '/v1/balances', undefined, as(account));
  const rows: { asset: string; available: string; held: string }[] = body.balances;
  return Object.fromEntries(rows.map(({ asset, available, held }) => [asset, `${Number(available)}+${Number(held)}`]));
}

async function startFunded(more?: object) {
  await gateway.start(settings(more));
  await transfer('deposit', 'buyer', '1000');
  await transfer('deposit', 'seller', '20', 'BTC');
}

describe('a running book', () => {
  afterEach(() => gateway.stop());

  test('an account with no funds cannot buy', async () => {
    await gateway.start(settings());
    const { status, body } = await order('nobody', { side: 'buy', price: '100000', quantity: '10' });
    expect([status, body.code]).toEqual([422, 'SLUICE_INSUFFICIENT_FUNDS']);
  });

  test('a fee account that the user did not name places no order', async () => {
    await startFunded();
    await sell('100', '2');
    await marketBuy({ quantity: '1' });
    const { status } = await order('fees', { side: 'buy', price: '100', quantity: '0.0001' });
    expect({ status, fees: await balances('fees') }).toEqual({ status: 403, fees: { BTC: '0.0025+0', EUR: '0.1+0' } });
  });

  test('a fill settles both sides at the trade price, and credits both fees to the fee account', async () => {
    await startFunded();
    await sell('100', '2');
    const { body } = await order('buyer', { side: 'buy', price: '110', quantity: '3' });
    expect(body.fills).toMatchObject([{ price: '100.00', fee: '0.00500000', feeAsset: 'BTC' }]);
    expect(await balances('buyer')).toEqual({ BTC: '1.995+0', EUR: '690+110' });
    expect(await balances('seller')).toEqual({ BTC: '18+0', EUR: '199.8+0' });
    expect((await call('GET', '/v1/accounts/fees/balances')).body.balances).toEqual([
      { asset: 'BTC', available: '0.00500000', held: '0.00000000' },
      { asset: 'EUR', available: '0.200000', held: '0.000000' },
    ]);
    expect((await call('GET', '/v1/assets')).body.assets).toMatchObject([
      { total: '20.00000000' },
      { total: '1000.000000' },
    ]);
    expect((await call('GET', '/v1/trades?symbol=BTC-EUR')).body.trades[0]).not.toHaveProperty('fee');
  });

  test("an account's rates override those of the symbol, and a retry reports the fee that was paid", async () => {
    await startFunded({ accounts: [{ name: 'buyer', fees: [{ maker: '0%', taker: '0.0001%' }] }] });
    await sell('100', '1');
    const buy = () => order('buyer', { side: 'buy', price: '100', quantity: '0.0199', clientOrderId: 'one' });
    // One millionth of 0.0199 is 1.99 units, which is rounded down.
    for (const status of [201, 200])
      expect(await buy()).toMatchObject({ status, body: { fills: [{ fee: '0.00000001' }] } });
  });

  test('an OCO pair holds its funds once', async () => {
    await startFunded();
    await sell('100', '1');
    await marketBuy({ quantity: '1' });
    const pair = {
      symbol: 'BTC-EUR',
      side: 'sell',
      quantity: '19',
      stop: { stopPrice: '90' },
      limit: { price: '120' },
    };
    expect((await call('POST', '/v1/order-pairs', pair, as('seller'))).status).toBe(201);
    expect(await balances('seller')).toMatchObject({ BTC: '0+19' });
  });

  test('a market buy can spend the whole balance across price levels, and not a cent more', async () => {
    await startFunded();
    await sell('90', '5');
    await sell('110', '10', { displayQuantity: '1' });
    expect((await marketBuy({ quantity: '10.0001' })).body.code).toBe('SLUICE_INSUFFICIENT_FUNDS');
    expect((await marketBuy({ quantity: '10' })).body.status).toBe('filled');
    expect(await balances('buyer')).toMatchObject({ EUR: '0+0' });
  });

  test('a stop-market buy holds 10% above its stop price, and does not trade above that price', async () => {
    await startFunded();
    for (const price of ['90', '100', '110', '110.01']) await sell(price, '1');
    await marketBuy({ quantity: '1' });
    const { id } = (await marketBuy({ quantity: '2', stopPrice: '100' })).body;
    expect(await balances('buyer')).toMatchObject({ EUR: '690+220' });
    await marketBuy({ quantity: '1' });
    expect((await call('GET', `/v1/orders/${id}`, undefined, as('buyer'))).body).toMatchObject({
      status: 'cancelled',
      filled: '1.0000',
    });
    expect(await balances('buyer')).toMatchObject({ EUR: '700+0' });
  });

  test('a transfer takes effect once, and a withdrawal cannot take held funds', async () => {
    await startFunded();
    await order('buyer', { side: 'buy', price: '100', quantity: '9' });
    expect((await transfer('withdrawal', 'buyer', '100.000001', 'EUR', 'too-much')).body.code).toBe(
      'SLUICE_INSUFFICIENT_FUNDS',
    );
    const first = await transfer('withdrawal', 'buyer', '60', 'EUR', 'w');
    expect(first).toMatchObject({ status: 201, body: { amount: '60.000000', balance: { available: '40.000000' } } });
    expect(await transfer('withdrawal', 'buyer', '60.00', 'EUR', 'w')).toMatchObject({ status: 200, body: first.body });
    expect((await transfer('deposit', 'buyer', '60', 'EUR', 'w')).body.code).toBe('SLUICE_DUPLICATE_TRANSFER_ID');
  });

  test('an invalid transfer is rejected with its cause', async () => {
    await startFunded();
    const codeOf = async (...terms: Parameters<typeof transfer>) => (await transfer(...terms)).body.code;
    for (const amount of ['0', '-1', '1e3', '1,5', '0.0000001', '340282366920938463463374607431768.211456', 5])
      expect(await codeOf('deposit', 'a', amount), `${amount}`).toBe('SLUICE_INVALID_AMOUNT');
    expect(await codeOf('deposit', 'a', '340282366920938463463374607431768.211455')).toBe('SLUICE_SUPPLY_TOO_LARGE');
    expect(await codeOf('deposit', 'a', '340282366920938463463374607430768.211455')).toBeUndefined();
    expect(await codeOf('deposit', 'a', '1', 'eur')).toBe('SLUICE_UNKNOWN_ASSET');
    expect(await codeOf('deposit', 'a b', '1')).toBe('SLUICE_INVALID_ACCOUNT');
    expect(await codeOf('gift', 'a', '1')).toBe('SLUICE_INVALID_REQUEST');
    expect(await codeOf('deposit', 'a', '1', 'EUR', '')).toBe('SLUICE_INVALID_REQUEST');
  });

  test('only an administrator can transfer funds or read another account', async () => {
    await startFunded();
    for (const [method, path] of [
      ['POST', '/v1/transfers'],
      ['GET', '/v1/accounts/buyer/balances'],
      ['GET', '/v1/assets'],
      ['GET', '/v1/accounts'],
      ['GET', '/v1/transfers/t1'],
    ] as const)
      expect((await fetch(`${gateway.service.address}${path}`, { method })).status, path).toBe(403);
  });

  test('a book without balances returns SLUICE_BALANCES_DISABLED', async () => {
    await gateway.start({ symbols });
    expect((await call('GET', '/v1/balances')).body.code).toBe('SLUICE_BALANCES_DISABLED');
    expect((await transfer('deposit', 'a', '1')).body.code).toBe('SLUICE_BALANCES_DISABLED');
  });

  test('quoteQuantity trades the most lots that it pays for, also without balances', async () => {
    await gateway.start({ symbols });
    expect((await marketBuy({ quoteQuantity: '250' })).body.code).toBe('SLUICE_NO_LIQUIDITY');
    await sell('100', '1');
    await sell('140', '5');
    const terms = { quoteQuantity: '250', clientOrderId: 'q' };
    const bought = { status: 'filled', quantity: '2.0714', quoteQuantity: '250.000000' };
    expect(await marketBuy(terms)).toMatchObject({ status: 201, body: bought });
    expect(await marketBuy(terms)).toMatchObject({ status: 200, body: bought });
    expect((await marketBuy({ ...terms, quoteQuantity: '251' })).body.code).toBe('SLUICE_DUPLICATE_CLIENT_ORDER_ID');
    const invalid = [{ quantity: '1' }, { type: 'limit', price: '1' }, { stopPrice: '200' }, { timeInForce: 'FOK' }];
    for (const more of [...invalid, ...['0', '1e3', 250, undefined].map((quoteQuantity) => ({ quoteQuantity }))])
      expect((await marketBuy({ quoteQuantity: '250', ...more })).body.code, JSON.stringify(more)).toBe(
        'SLUICE_INVALID_QUANTITY',
      );
  });
});

test('enabling balances cancels the open orders once and only with consent, and the assets cannot be changed or removed later', async () => {
  const directory = mkdtempSync(join(gateway.folder, 'existing-'));
  const statusOf = async (id: string) => (await call('GET', `/v1/orders/${id}`, undefined, as('seller'))).body.status;
  let [unfunded, funded] = ['', ''];
  await gateway.with({ symbols, directory }, async () => {
    unfunded = (await sell('100', '1')).body.id;
  });
  await expect(gateway.start({ ...settings(), directory })).rejects.toThrow('would cancel 1 open orders');
  await gateway.with({ ...settings({ balances: { assets, allowCancelOpenOrders: true } }), directory }, async () => {
    await transfer('deposit', 'seller', '1', 'BTC');
    funded = (await sell('100', '1')).body.id;
  });
  const otherDecimals = settings({ balances: { assets: [assets[0], { name: 'EUR', decimals: 7 }] } });
  const otherAsset = settings({
    symbols: [{ ...symbols[0], quoteAsset: 'USD' }],
    balances: { assets: [...assets, { name: 'USD', decimals: 6 }] },
  });
  for (const changed of [{ symbols }, otherDecimals, otherAsset])
    await expect(gateway.start({ ...changed, directory })).rejects.toMatchObject({ code: 'SLUICE_BALANCES_CHANGED' });
  await gateway.with({ ...settings({ symbols, balances: { assets, feeAccount: 'venue' } }), directory }, async () => {
    expect([await statusOf(unfunded), await statusOf(funded)]).toEqual(['cancelled', 'open']);
    await transfer('deposit', 'buyer', '100');
    expect((await marketBuy({ quantity: '1' })).body.fills).toMatchObject([{ fee: '0.00000000' }]);
  });
});

test.each([
  [{ balances: undefined }, 'symbols[0].fees requires balances'],
  [{ symbols: [{ ...symbols[0], minNotional: '5 EUR' }] }, 'symbols[0].minNotional must be a decimal number'],
  [
    { balances: { assets: [assets[0], { name: 'USD', decimals: 6 }] } },
    'quoteAsset EUR is not listed in balances.assets',
  ],
  [{ balances: { assets: [assets[0], assets[0]] } }, 'assets[1].name BTC is listed twice'],
  [{ balances: { assets: [assets[0], { name: 'EUR', decimals: 19 }] } }, 'decimals must be <= 18'],
  [{ symbols: [{ ...symbols[0], name: 'BTCEUR' }] }, 'symbols[0].baseAsset is required'],
  [{ symbols: [{ ...symbols[0], quoteAsset: 'BTC' }] }, 'has BTC as both baseAsset and quoteAsset'],
  [{ symbols: [{ ...symbols[0], fees: { maker: 0.001, taker: '1%' } }] }, 'fees.maker must be a percentage'],
  [{ symbols: [{ ...symbols[0], fees: { maker: '0%', taker: '10.0001%' } }] }, 'fees.taker must be a percentage'],
  [
    { accounts: [{ name: 'a', fees: [{ symbol: 'X', maker: '0%', taker: '0%' }] }] },
    'fees[0].symbol X is not listed in symbols',
  ],
])('the symbols file is refused with its cause: %j', (more, message) => {
  expect(() => settings(more)).toThrow(message);
});
