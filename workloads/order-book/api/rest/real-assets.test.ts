import { mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { byTier } from '../../../../test-harness/tier.ts';
import { parseSymbols } from '../../service/symbols.ts';
import { Gateway } from './testing/gateway.ts';
import { auth, bearer } from './testing/tokens.ts';

const fees = { maker: '0.1%', taker: '0.1%' };
const listed = readFileSync(new URL('testing/binance-symbols.txt', import.meta.url), 'utf8')
  .split('\n')
  .filter((line) => /^\w/.test(line))
  .map((line) => {
    const [base = '', quote = '', tickSize = '', lotSize = '', minQuantity = '', minNotional = ''] = line.split(' ');
    return { name: `${base}-${quote}`, tickSize, lotSize, minQuantity, minNotional, fees };
  });
/** The other assets get the 18 decimals of most ERC-20 tokens. */
const DECIMALS = {
  BTC: 8,
  LTC: 8,
  DOGE: 8,
  SOL: 9,
  USDT: 6,
  USDC: 6,
  XRP: 6,
  ADA: 6,
  TRX: 6,
  EUR: 2,
  TRY: 2,
  BRL: 2,
  JPY: 0,
};

function settings(symbols: readonly { name: string }[], decimals: Record<string, number> = DECIMALS) {
  const names = new Set(symbols.flatMap(({ name }) => name.split('-')));
  const assets = Array.from(names, (name) => ({ name, decimals: decimals[name] ?? 18 }));
  const config = parseSymbols(JSON.stringify({ symbols, balances: { assets } }));
  return { symbols: [...config.symbols], balances: config.balances, auth };
}

const gateway = new Gateway();
beforeAll(() => gateway.start(settings(listed)), 60_000);
afterAll(() => gateway.stop().then(() => gateway.remove()));

const admin = bearer({ sub: 'admin', scope: 'order-book.admin' });
const get = async (path: string) => (await gateway.call('GET', path, undefined, admin)).body;
let transfers = 0;
const deposit = (account: string, amount: string, asset: string, more = {}) =>
  gateway.call(
    'POST',
    '/v1/transfers',
    { id: `t${++transfers}`, type: 'deposit', account, asset, amount, ...more },
    admin,
  );
const order = async (sub: string, symbol: string, side: string, quantity: string, price: string, more = {}) =>
  (await gateway.call('POST', '/v1/orders', { symbol, side, quantity, price, ...more }, bearer({ sub }))).body;

interface Listed {
  account: string;
  balances: { asset: string; available: string }[];
}

async function owned(name: string) {
  const { accounts } = await get('/v1/accounts');
  const { balances }: Listed = accounts.find(({ account }: Listed) => account === name);
  return Object.fromEntries(balances.map(({ asset, available }) => [asset, available]));
}

test('ETH with 18 decimals; ETHBTC with 8 for BTC; BTCUSDT with 6 for USDT', async () => {
  await deposit('anna', '100.000000000000000001', 'ETH');
  await deposit('ben', '1', 'BTC');
  await order('anna', 'ETH-BTC', 'sell', '1.0001', '0.04201');
  await order('ben', 'ETH-BTC', 'buy', '1.0001', '0.04201');
  // The value of 0.042014201 BTC has nine decimals. Its fee is charged in whole satoshi.
  expect(await owned('anna')).toEqual({ ETH: '98.999900000000000001', BTC: '0.041972191' });
  expect(await owned('ben')).toEqual({ ETH: '0.999099900000000000', BTC: '0.957985799' });
  const withdraw = async (amount: string) => (await deposit('anna', amount, 'BTC', { type: 'withdrawal' })).body;
  expect(await withdraw('0.041972191')).toMatchObject({ detail: expect.stringContaining('BTC, 0.00000001') });
  expect(await withdraw('0.04197219')).toMatchObject({ balance: { available: '0.000000001' } });
});

test('500 million USDT on a book that lists SHIBUSDT; a deposit of 100 million SHIB', async () => {
  await deposit('whale', '500000000', 'USDT');
  await deposit('whale', '100000000', 'SHIB');
  expect(await owned('whale')).toEqual({ USDT: '500000000.000000', SHIB: '100000000.000000000000000000' });
});

test("200 of Binance's symbols load and trade, with 10 billion of every asset", { timeout: 300_000 }, async () => {
  const exact = (text: string) =>
    BigInt(text.replace(/^(\d+)\.?(\d*)$/, (_, whole, part) => whole + part.padEnd(18, '0')));
  expect((await get('/v1/symbols')).symbols).toHaveLength(200);
  for (const { name, tickSize, lotSize, minNotional } of listed.slice(0, byTier({ short: 20, long: 200 }))) {
    const [base = '', quote = ''] = name.split('-');
    await deposit('seller', '10000000000', base, { id: `seller-${base}` });
    await deposit('buyer', '10000000000', quote, { id: `buyer-${quote}` });
    const price = 123_457 * Number(tickSize);
    const quantity = (Math.ceil(Number(minNotional) / price / Number(lotSize)) + 1_001) * Number(lotSize);
    const terms = [`${Number(quantity.toPrecision(12))}`, price.toFixed(8)] as const;
    await order('seller', name, 'sell', ...terms);
    expect(await order('buyer', name, 'buy', ...terms), name).toMatchObject({ status: 'filled' });
  }
  const balances = ((await get('/v1/accounts')).accounts as Listed[]).flatMap((account) => account.balances);
  for (const { name, total } of (await get('/v1/assets')).assets) {
    const amounts = balances.filter(({ asset }) => asset === name).map(({ available }) => exact(available));
    expect(
      amounts.reduce((sum, amount) => sum + amount, 0n),
      name,
    ).toBe(exact(total));
  }
});

test('List SHIBUSDT later, on a book whose USDT has 7 decimals', async () => {
  const directory = mkdtempSync(join(gateway.folder, 'existing-'));
  const withSymbols = (...names: string[]) => ({
    ...settings(
      listed.filter(({ name }) => names.includes(name)),
      { USDT: 7, SHIB: 8 },
    ),
    directory,
  });
  await gateway.with(withSymbols('BTC-USDT'), async () => void (await deposit('buyer', '100', 'USDT')));
  await gateway.with(withSymbols('BTC-USDT', 'SHIB-USDT'), async () => {
    await deposit('seller', '100000000', 'SHIB');
    await order('seller', 'SHIB-USDT', 'sell', '1000001', '0.00001301');
    await order('buyer', 'SHIB-USDT', 'buy', '1000001', '0.00001301');
    expect(await owned('buyer')).toMatchObject({ USDT: '86.98998699' });
  });
});

test('A PEPE order of 30,000 USDT', async () => {
  expect((await get('/v1/symbols')).symbols).toContainEqual(
    expect.objectContaining({ name: 'PEPE-USDT', maxQuantity: '2147483647.00' }),
  );
  expect(await order('whale', 'PEPE-USDT', 'buy', '3000000000', '0.00001')).toMatchObject({
    code: 'SLUICE_QUANTITY_OUT_OF_RANGE',
    detail: expect.stringContaining('a lot size of 10 accepts'),
  });
});

test("On the tutorial's symbol, an iceberg buys 0.999 BTC and shows 999 satoshi", { timeout: 60_000 }, async () => {
  const symbol = { name: 'BTC-EUR', tickSize: '1', lotSize: '0.00000001', fees };
  // The quick form has a hundredth of the 100,000 fills.
  const { quantity, BTC, EUR } = byTier({
    short: { quantity: '0.00999', BTC: '0.00000999', EUR: '0.49950000' },
    long: { quantity: '0.999', BTC: '0.00099900', EUR: '49.95000000' },
  });
  await gateway.with(settings([symbol], { BTC: 8, EUR: 8 }), async () => {
    await deposit('buyer', '50000', 'EUR');
    await deposit('seller', '1', 'BTC');
    await order('buyer', 'BTC-EUR', 'buy', quantity, '50000', { displayQuantity: '0.00000999' });
    await order('seller', 'BTC-EUR', 'sell', quantity, '50000');
    expect(await owned('fees')).toEqual({ BTC, EUR });
  });
});

test("a symbol's minimums apply to orders, to the portions of an iceberg and to amendments", async () => {
  const symbol = { name: 'BTC-EUR', tickSize: '1', lotSize: '0.001', minQuantity: '0.0095', minNotional: '5' };
  await gateway.with(settings([symbol]), async () => {
    await deposit('buyer', '5000', 'EUR');
    expect((await get('/v1/symbols')).symbols).toMatchObject([{ minQuantity: '0.010', minNotional: '5.000' }]);
    const [, lotSize, , notional] = (await get('/api/v3/exchangeInfo')).symbols[0].filters;
    expect({ ...lotSize, ...notional }).toMatchObject({ minQty: '0.01000000', minNotional: '5.000' });
    const buy = (quantity: string, price: string, more = {}) => order('buyer', 'BTC-EUR', 'buy', quantity, price, more);
    expect((await buy('0.009', '1000')).code).toBe('SLUICE_ORDER_TOO_SMALL');
    expect((await buy('0.01', '499')).code).toBe('SLUICE_NOTIONAL_TOO_SMALL');
    expect((await buy('1', '499', { displayQuantity: '0.01' })).code).toBe('SLUICE_NOTIONAL_TOO_SMALL');
    const { id } = await buy('1', '500', { displayQuantity: '0.01' });
    const amend = async (terms: object) =>
      (await gateway.call('PATCH', `/v1/orders/${id}`, terms, bearer({ sub: 'buyer' }))).body;
    expect((await amend({ price: '499' })).code).toBe('SLUICE_NOTIONAL_TOO_SMALL');
    expect((await amend({ quantity: '0.009' })).code).toBe('SLUICE_ORDER_TOO_SMALL');
    expect((await amend({ quantity: '0.01' })).status).toBe('open');
  });
});

test('An Ethereum transaction hash (66 characters) as the ID', async () => {
  const id = `0x${'ab'.repeat(32)}`;
  expect((await deposit('a1', '1', 'USDT', { id })).status).toBe(201);
  expect(await get(`/v1/transfers/${id}`)).toMatchObject({ status: 'applied', account: 'a1', amount: '1.000000' });
});

test("Two deposits in one chain transaction are both credited, with the manual's form of ID", async () => {
  const ids = [0, 1].map((index) => `ethereum:0x${'cd'.repeat(32)}:${index}`);
  const statuses = [];
  for (const id of [...ids, ...ids]) statuses.push((await deposit('two-outputs', '1', 'USDT', { id })).status);
  expect(statuses).toEqual([201, 201, 200, 200]);
});

test('An amount with a decimal comma is refused with a word about the comma', async () => {
  expect((await deposit('a1', '0,5', 'USDT')).body.detail).toContain('instead of a comma');
});

test.for([
  ['a1\n', 'U+000A'],
  ['a\u3164', 'U+3164'],
  [' a1', 'U+0020'],
  ['a1\u00a0', 'U+00A0'],
  ['a\u200b1', 'U+200B'],
])('A deposit to %j is refused with its cause', async ([account = '', cause = '']) => {
  const { body } = await deposit(account, '1', 'USDT');
  expect(body).toMatchObject({ code: 'SLUICE_INVALID_ACCOUNT', detail: expect.stringContaining(cause) });
});

test('A late retry of a rejected withdrawal takes nothing, unless the sender has set final to false', async () => {
  const withdraw = async (id: string, final?: boolean) =>
    (await deposit('late', '5', 'USDT', { type: 'withdrawal', id, final })).status;
  expect([await withdraw('plain', false), await withdraw('final')]).toEqual([422, 422]);
  expect(await get('/v1/transfers/plain')).toMatchObject({ code: 'SLUICE_TRANSFER_NOT_FOUND' });
  await deposit('late', '100', 'USDT');
  expect([await withdraw('plain', false), await withdraw('final', true), await withdraw('final')]).toEqual([
    201, 422, 422,
  ]);
  expect((await deposit('late', '5', 'USDT', { type: 'withdrawal', id: 'final' })).body.detail).toContain(
    'finally rejected',
  );
  expect(await get('/v1/transfers/final')).toMatchObject({ status: 'rejected', code: 'SLUICE_INSUFFICIENT_FUNDS' });
});

test.for(['2027-02-30T00:00:00Z', 'today', '2999-01-01T00:00:00Z'])(
  'the createdTime %s is refused',
  async (createdTime) => {
    const { body } = await deposit('a1', '1', 'USDT', { createdTime });
    expect(body).toMatchObject({ code: 'SLUICE_INVALID_REQUEST', detail: expect.stringContaining('createdTime') });
  },
);
