import { systemClock } from '@sluice/runtime/clock';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { diskError, MemoryDisk } from '../log/journal/testing/memory-disk.ts';
import { type RejectionName, rejections } from '../rejections.ts';
import { parseSymbols } from '../service/symbols.ts';
import { as, Gateway, type Overrides } from './rest/testing/gateway.ts';
import { connectSenders, type OrderFields, PROTOCOLS, type ProtocolName } from './testing/order-senders.ts';

/** An order that is sent over every protocol. Each case has its own symbol, and its own account per protocol. */
interface Case {
  readonly order: Partial<OrderFields>;
  readonly response: RejectionName | 'taken';
  /** An order that the client places before the order under test. */
  readonly first?: Partial<OrderFields>;
  /** Performs other clients' actions on the symbol before the order is sent. */
  readonly before?: (symbol: string) => Promise<unknown>;
  /** Limits of the symbol (`risk`) and of the accounts (`account`), in the format of the symbols file. */
  readonly risk?: object;
  readonly account?: object;
  /** If set, the case runs on a separate order book with these options. */
  readonly book?: Overrides;
  /** Injects a fault or starts a shutdown after the first order. */
  readonly befalls?: () => Promise<unknown> | unknown;
}

const gateway = new Gateway();
const { call } = gateway;
const accountOf = (protocol: ProtocolName, symbol: string): string => `${protocol}.${symbol}`;
const good = { side: 'buy', price: '100.00', quantity: '0.5' };
const other = (symbol: string, order: object = {}, name = 'other') =>
  call('POST', '/v1/orders', { ...good, symbol, ...order }, as(name));
const offer = (symbol: string) => other(symbol, { side: 'sell' });
const phase = (name: string) => (symbol: string) => call('PUT', `/v1/symbols/${symbol}/phase`, { phase: name });
const fullDisk = new MemoryDisk();
const failedDisk = new MemoryDisk();

const cases: Readonly<Record<string, Case>> = {
  'a valid order': { order: {}, response: 'taken' },
  'an unknown symbol': { order: { symbol: 'NO-EUR' }, response: 'unknownSymbol' },
  'a symbol removed from the symbols file': { order: { symbol: 'OLD-EUR' }, response: 'unknownSymbol' },
  'no quantity': { order: { quantity: '0' }, response: 'invalidQuantity' },
  'a fraction of a lot': { order: { quantity: '0.00005' }, response: 'quantityOffLot' },
  'a quantity out of range': { order: { quantity: '214748.3648' }, response: 'quantityOutOfRange' },
  'a limit order without a price': { order: { price: undefined }, response: 'invalidPrice' },
  'a market order with a price': { order: { type: 'market' }, response: 'invalidPrice' },
  'a price between two ticks': { order: { price: '100.005' }, response: 'priceOffTick' },
  'a price out of range': { order: { price: '21474836.47' }, response: 'priceOutOfRange' },
  'a market order that rests': {
    order: { type: 'market', price: undefined, timeInForce: 'GTC' },
    response: 'invalidTimeInForce',
  },
  'a post-only order that cannot rest': { order: { postOnly: true, timeInForce: 'IOC' }, response: 'invalidPostOnly' },
  'an iceberg that displays too much': {
    order: { displayQuantity: '0.6' },
    response: 'invalidDisplayQuantity',
  },
  'an iceberg with the most portions allowed': {
    order: { quantity: '10', displayQuantity: '0.0001' },
    response: 'taken',
  },
  'an iceberg with one portion more': {
    order: { quantity: '10.0001', displayQuantity: '0.0001' },
    response: 'tooManyPortions',
  },
  'an iceberg that never rests': {
    order: { displayQuantity: '0.1', timeInForce: 'IOC' },
    response: 'invalidDisplayQuantity',
  },
  'a stop price of zero': { order: { stopPrice: '0' }, response: 'invalidStop' },
  'an expiry time in the past': {
    order: { timeInForce: 'GTD', expiresTime: '2020-01-01T00:00:00Z' },
    response: 'alreadyExpired',
  },
  'a link to a nonexistent order': { order: { linkedTo: '77' }, response: 'badPartner' },
  'a client order id that is too long': { order: { clientOrderId: 'x'.repeat(65) }, response: 'invalidClientOrderId' },
  'an order that is sent again': { first: { clientOrderId: '7' }, order: { clientOrderId: '7' }, response: 'taken' },
  'a client order id with other terms': {
    first: { clientOrderId: '7' },
    order: { clientOrderId: '7', price: '99.00' },
    response: 'duplicateClientOrderId',
  },
  'post-only that would match': { before: offer, order: { postOnly: true }, response: 'wouldMatch' },
  'a fill-or-kill order larger than the available quantity': {
    before: offer,
    order: { timeInForce: 'FOK', quantity: '50' },
    response: 'notFillable',
  },
  'a retry of a rejected fill-or-kill order that could now be filled': {
    first: { timeInForce: 'FOK', clientOrderId: '7' },
    before: offer,
    order: { timeInForce: 'FOK', clientOrderId: '7' },
    response: 'notFillable',
  },
  "an order above the account's open order limit": {
    account: { maxOrders: 1 },
    first: {},
    order: {},
    response: 'tooManyOpenOrders',
  },
  "a command above the account's rate limit": {
    account: { ordersPerSecond: 1 },
    first: {},
    order: {},
    response: 'rateLimited',
  },
  'an order above maxQuantity': { risk: { maxQuantity: '0.4' }, order: {}, response: 'orderTooLarge' },
  'an order above maxNotional': {
    risk: { maxNotional: '49' },
    order: {},
    response: 'notionalTooLarge',
  },
  'an order above maxOpenNotional': {
    risk: { maxOpenNotional: '99' },
    first: {},
    order: {},
    response: 'openNotionalTooLarge',
  },
  'a notional limit without a reference price': {
    risk: { maxNotional: '49' },
    order: { type: 'market', price: undefined },
    response: 'noLastPrice',
  },
  'a price beyond maxPriceDistance': {
    risk: { maxPriceDistance: '5%' },
    before: async (symbol) => [await offer(symbol), await other(symbol, {}, 'buyer')],
    order: { price: '105.01' },
    response: 'priceTooFar',
  },
  'a halted symbol': { before: phase('halted'), order: {}, response: 'halted' },
  'a market order in the call phase': {
    before: phase('call'),
    order: { type: 'market', price: undefined },
    response: 'notInAuction',
  },
  'a price outside of the band': {
    before: (symbol) => call('PUT', `/v1/symbols/${symbol}/band`, { highest: '99' }),
    order: {},
    response: 'outOfBand',
  },
  'an account whose kill switch is on': {
    before: (symbol) =>
      Promise.all(PROTOCOLS.map((name) => call('POST', '/v1/kill-switch', undefined, as(accountOf(name, symbol))))),
    order: {},
    response: 'accountBlocked',
  },
  'a full book': { book: { maxOpenOrders: 1 }, before: other, order: {}, response: 'bookFull' },
  'a non-resting order in a full book': {
    book: { maxOpenOrders: 1 },
    before: other,
    order: { timeInForce: 'IOC', selfTrade: 'cancelNewest' },
    response: 'taken',
  },
  'a full book, and an order that is sent again': {
    book: { maxOpenOrders: PROTOCOLS.length },
    first: { clientOrderId: '7' },
    order: { clientOrderId: '7' },
    response: 'taken',
  },
  'a full disk': {
    book: { disk: fullDisk },
    befalls: () => {
      fullDisk.fault = ({ kind }) => (kind === 'write' ? { error: diskError('ENOSPC') } : undefined);
    },
    order: {},
    response: 'diskFull',
  },
  'a failed disk': {
    book: { disk: failedDisk },
    befalls: () => {
      failedDisk.fault = ({ kind }) => (kind === 'datasync' ? { error: diskError('EIO') } : undefined);
    },
    order: {},
    response: 'journalFailed',
  },
  'an order book that is shutting down': {
    book: {},
    befalls: () => gateway.service.stopSteps.find(({ name }) => name === 'orders')?.run(),
    order: {},
    response: 'stopping',
  },
};

const rows = Object.entries(cases).map(([name, row], index) => ({ ...row, name, symbol: `S${index}-EUR` }));

function configured(...more: string[]): Overrides {
  const steps = { tickSize: '0.01', lotSize: '0.0001' };
  const symbols = [
    ...rows.map(({ symbol, risk }) => ({ name: symbol, ...steps, ...(risk !== undefined && { risk }) })),
    ...more.map((name) => ({ name, ...steps })),
  ];
  const accounts = rows.flatMap(({ symbol, account }) =>
    account === undefined ? [] : PROTOCOLS.map((protocol) => ({ name: accountOf(protocol, symbol), ...account })),
  );
  const { symbols: known, risk = [], accounts: own = new Map() } = parseSymbols(JSON.stringify({ symbols, accounts }));
  // Freeze the monotonic clock so that rate limits do not refill.
  const clock = { ...systemClock, monotonic: () => 0 };
  return { symbols: [...known], risk, accounts: own, clock, disk: new MemoryDisk(), binary: { port: 0 } };
}

beforeAll(async () => {
  const directory = `${gateway.folder}/shared`;
  const disk = new MemoryDisk();
  await gateway.with({ ...configured('OLD-EUR'), directory, disk }, async () => undefined);
  await gateway.start({ ...configured(), directory, disk });
});
afterAll(async () => {
  await gateway.stop();
  gateway.remove();
});

it.for(rows)(
  'every protocol gives the same result: $name',
  async ({ symbol, book, before, first, befalls, order, response }) => {
    const check = async (): Promise<void> => {
      const senders = Object.entries(await connectSenders(gateway, (protocol) => accountOf(protocol, symbol)));
      const send = async (terms: Partial<OrderFields>) => {
        const whole = { ...good, symbol, ...terms };
        const responses = await Promise.all(senders.map(async ([name, sender]) => [name, await sender.send(whole)]));
        return Object.fromEntries(responses);
      };
      if (first !== undefined) await send(first);
      await before?.(symbol);
      await befalls?.();
      const responses = await send(order);
      const expected = senders.map(([name, { taken, rejected }]) => {
        if (responses[name] === undefined) return [name, undefined];
        return [name, response === 'taken' ? taken : rejected(response, responses.rest.message)];
      });
      expect(responses).toEqual(Object.fromEntries(expected));
    };
    await (book === undefined ? check() : gateway.with({ ...configured(), ...book }, check));
  },
);

/**
 * Rejections that have no test case in this file, because they concern fields that only some protocols have, or have
 * their own tests.
 */
const ELSEWHERE: readonly RejectionName[] = [
  'invalidSymbol',
  'invalidSide',
  'invalidType',
  'invalidSelfTrade',
  'invalidExpiry',
  'invalidOrderId',
  'invalidAccount',
  'tooManyOpenPortions',
  'tooManyFokStops',
  'insufficientFunds',
  'orderTooSmall',
  'notionalTooSmall',
  'noLiquidity',
  'alreadyPlaced',
  'overloaded',
  'outboxFailed',
  'publishBacklog',
  'notLeader',
  'fenced',
  'outcomeUnknown',
];

it('the cases cover every rejection of a new order', () => {
  const names = Object.keys(rejections) as RejectionName[];
  const ofPlace = names.filter((name) => rejections[name].commands?.includes('place'));
  const seen = new Set([...ELSEWHERE, ...rows.map(({ response }) => response)]);
  expect(ofPlace.filter((name) => !seen.has(name))).toEqual([]);
});
