import { describe, expect, it, vi } from 'vitest';
import { NO_LIMITS } from '../exchange/command.ts';
import { Exchange } from '../exchange/exchange.ts';
import { configuration } from './configuration.ts';
import { parseSymbols } from './symbols.ts';

const btc = '{ name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001" }';
const limited = (risk: string): string =>
  `symbols: [{ name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001", risk: { ${risk} } }]`;
const accounts = (list: string): string => `symbols: [${btc}]\naccounts: ${list}`;

it('risk limits are converted to integer units: lots, ticks × lots, and hundredths of a percent', () => {
  const { risk, accounts: own } = parseSymbols(`
symbols:
  - name: BTC-EUR
    tickSize: "0.05"
    lotSize: "0.0001"
    risk: { maxQuantity: "10", maxNotional: "500000.1", maxOpenNotional: "2000000", maxPriceDistance: "2.5%" }
accounts:
  - { name: a, maxOrders: 5, ordersPerSecond: 7, risk: [{ symbol: BTC-EUR, maxQuantity: "1" }] }
`);
  expect(risk).toEqual([
    {
      account: '',
      symbol: 'BTC-EUR',
      limits: {
        maxQuantity: 100_000,
        maxNotional: 100_000_020_000,
        maxOpenNotional: 400_000_000_000,
        maxDistance: 250,
      },
    },
    { account: 'a', symbol: 'BTC-EUR', limits: { ...NO_LIMITS, maxQuantity: 10_000 } },
  ]);
  expect(own).toEqual(new Map([['a', { maxOrders: 5, ordersPerSecond: 7 }]]));
});

describe('an invalid file is reported with its first invalid field', () => {
  it.each([
    ['nothing', '', 'the file is empty'],
    ['no symbols', 'symbols: []', 'symbols must NOT have fewer than 1 items'],
    ['twice', `symbols: [${btc}, ${btc}]`, 'symbols[1].name BTC-EUR is listed twice'],
    [
      'an unknown field',
      'symbols: []\nlimit: 1',
      'line 2: limit is an unknown field. The valid fields are symbols, delistedSymbols, limits, accounts, balances, auth',
    ],
    ['a hexadecimal limit', limited('maxQuantity: 0x10'), 'symbols[0].risk.maxQuantity must be a decimal number'],
    ['a negative limit', limited('maxNotional: "-1"'), 'symbols[0].risk.maxNotional'],
    ['zero', limited('maxNotional: "0"'), 'symbols[0].risk.maxNotional'],
    ['less than a step', limited('maxQuantity: "0.00001"'), 'must be at least lotSize'],
    ['beyond 2^53 steps', limited('maxOpenNotional: "999999999999999"'), 'less than 2^53'],
    ['a negative exponent form', limited('maxQuantity: -1e3'), 'symbols[0].risk.maxQuantity'],
    ['a distance without a percent sign', limited('maxPriceDistance: "5"'), 'such as "5%"'],
    ['a zero distance', limited('maxPriceDistance: "0.00%"'), 'must be greater than zero'],
    ['an unknown limit', limited('maxLoss: "5"'), 'symbols[0].risk.maxLoss is an unknown field'],
    ['a missing space inside braces', limited('maxQuantity:5'), /^line 1: "maxQuantity:5" .* a colon needs a space/],
    ['a decimal comma', 'symbols:\n- { name: A, tickSize: 1, lotSize: 2,5 }', /^line 2: "5" .* a comma ends a value/],
    ['an empty limit', limited('maxQuantity: '), 'line 1: symbols[0].risk.maxQuantity must be given a value'],
    ['empty balances', `symbols: [${btc}]\nbalances:`, 'line 2: balances must be given a value'],
    [
      'fees for an empty symbol',
      accounts('[{ name: a, fees: [{ symbol: , maker: 0%, taker: 0% }] }]'),
      'fees[0].symbol must be given',
    ],
    ['accounts that are not a list', accounts('{}'), 'accounts must be a list'],
    ['an account without a name', accounts('[{ maxOrders: 1 }]'), 'accounts[0].name'],
    ['an account twice', accounts('[{ name: a }, { name: a }]'), 'accounts[1].name a is listed twice'],
    ['a fractional number', accounts('[{ name: a, maxOrders: 1.5 }]'), 'accounts[0].maxOrders must be an integer'],
    [
      'a delisted symbol that is listed',
      `symbols: [${btc}]\ndelistedSymbols: [BTC-EUR]`,
      'line 2: delistedSymbols has',
    ],
    ['an unknown symbol', accounts('[{ name: a, risk: [{ symbol: X }] }]'), 'accounts[0].risk[0].symbol'],
    [
      'a symbol twice',
      accounts('[{ name: a, risk: [{ symbol: BTC-EUR }, { symbol: BTC-EUR }] }]'),
      'accounts[0].risk[1].symbol BTC-EUR is listed twice',
    ],
  ])('%s', (_name, text, message) => {
    expect(() => parseSymbols(text)).toThrow(message);
  });
});

it('a file may have 10,000 accounts with any names', () => {
  const list = (length: number) => accounts(`[${Array.from({ length }, (_, index) => `{ name: Müller ${index} }`)}]`);
  expect(parseSymbols(list(10_000)).accounts?.size).toBe(10_000);
  expect(() => parseSymbols(list(10_001))).toThrow('line 2: accounts must NOT have more than 10000 items');
});

describe('ordinary YAML', () => {
  it('may have empty sections', () => {
    const symbols = 'symbols:\n- name: A\n  tickSize: 1\n  lotSize: 1\n';
    expect(parseSymbols(`${symbols}  risk:\nlimits:\naccounts:\ndelistedSymbols:`)).toEqual(parseSymbols(symbols));
  });

  it('may have merge keys and more than 100 aliases', () => {
    const others = Array.from({ length: 300 }, (_, index) => `{ <<: *desk, name: ${index} }`);
    const config = parseSymbols(
      accounts(`[&desk { name: 007, risk: [{ symbol: BTC-EUR, maxQuantity: 2 }] }, ${others}]`),
    );
    expect(config.risk).toHaveLength(301);
    expect(config.risk?.slice(0, 2)).toMatchObject([
      { account: '007' },
      { account: '0', limits: { maxQuantity: 20_000 } },
    ]);
  });

  it.each([
    ['0.010', '0.010'],
    ['123456789.123456789', '123456789.123456789'],
    ['1.0e-08', '0.00000001'],
    ['2.5e2', '250'],
  ])('has the unquoted number %s read from its text, as has JSON', (text, tickSize) => {
    const json = `{"symbols": [{"name": "A", "tickSize": ${text}, "lotSize": 1}]}`;
    for (const file of [json, json.replaceAll('"', '')])
      expect(parseSymbols(file).symbols).toEqual([{ name: 'A', tickSize, lotSize: '1' }]);
  });

  it('has its tick sizes compared with the journal by value', () => {
    const exchange = new Exchange();
    const changes = (tick: string) =>
      configuration(exchange, parseSymbols(`symbols: [{ name: A, tickSize: ${tick}, lotSize: 1 }]`));
    for (const command of changes('0.50')) exchange.apply(command, 1);
    expect([changes('0.5'), changes('0.500')]).toEqual([[], []]);
    expect(() => changes('1.0')).toThrow('cannot be changed');
  });
});

it('a restart reads each risk rule a constant number of times', () => {
  const list = Array.from(
    { length: 200 },
    (_, index) => `{ name: a${index}, risk: [{ symbol: BTC-EUR, maxQuantity: 1 }] }`,
  );
  const [config, exchange] = [parseSymbols(accounts(`[${list}]`)), new Exchange()];
  for (const command of configuration(exchange, config)) exchange.apply(command, 1);
  const get = vi.fn(Reflect.get);
  expect(
    configuration(exchange, {
      ...config,
      risk: (config.risk ?? []).map((rule) => new Proxy<typeof rule>(rule, { get })),
    }),
  ).toEqual([]);
  expect(get.mock.calls.length).toBeLessThan(10 * list.length);
});

it('auth may be that of the sample OrderBook, but allowAnonymous: false needs jwt', () => {
  expect(parseSymbols(`symbols: [${btc}]\nauth: { allowAnonymous: true }`).auth).toBe('anonymous');
  expect(() => parseSymbols(`symbols: [${btc}]\nauth: { allowAnonymous: false }`)).toThrow('auth.jwt');
});
