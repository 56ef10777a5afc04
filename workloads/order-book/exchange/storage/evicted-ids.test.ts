import { expect, test } from 'vitest';
import { decodeExchange, digest, encodeExchange } from '../../log/snapshot.ts';
import { configuration } from '../../service/configuration.ts';
import { parseSymbols } from '../../service/symbols.ts';
import { Accounts } from '../accounts.ts';
import { Exchange } from '../exchange.ts';
import { btc, listing, place } from '../testing/command-flow.ts';
import { EvictedIds } from './evicted-ids.ts';

const START_MS = 1_800_000_000_000;
const config = parseSymbols(JSON.stringify({ symbols: [btc] }));

test('a retry is recognized for 60 s although twenty other accounts trade at their rate limit, also after a restart', () => {
  const exchange = new Exchange();
  for (const command of configuration(exchange, config)) exchange.apply(command, 1);
  const orders = ['fills-once', '7'].map((clientOrderId) =>
    place({ account: 'alice', clientOrderId, timeMs: START_MS }),
  );
  for (const order of orders) {
    exchange.apply(place({ account: 'seller', side: 1, timeMs: START_MS }), 1);
    exchange.apply(order, 1);
  }
  for (let count = 0; count < 110_000; count++) {
    const timeMs = START_MS + Math.floor(count / 20);
    const terms = { account: `other-${count % 20}`, clientOrderId: `${1 + Math.floor(count / 20)}`, timeMs };
    exchange.apply(place({ ...terms, timeInForce: 'IOC' }), 1);
  }
  expect(exchange.tally.rejected).toBe(0);
  expect(exchange.orders.byClientId('alice', 'fills-once')).toBeUndefined();

  const restarted = decodeExchange(encodeExchange(exchange));
  for (const book of [exchange, restarted]) {
    for (const order of orders) {
      expect(book.apply({ ...order, timeMs: START_MS + 60_000 }, 1)).toMatchObject({ rejection: 'alreadyPlaced' });
      expect(book.apply({ ...order, account: 'bob', timeMs: START_MS + 60_000 }, 1).kind).toBe('order');
      expect(book.apply({ ...order, timeMs: START_MS + 126_000 }, 1).kind).toBe('order');
    }
  }
  expect(digest(restarted)).toBe(digest(exchange));
});

test('while a member may run release 1.0.0, the configuration has nothing that it cannot read', () => {
  const exchange = new Exchange();
  for (const command of [...listing, ...configuration(exchange, config, false).slice(1)]) exchange.apply(command, 1);
  expect({ isUpgraded: exchange.isUpgraded, format: encodeExchange(exchange)[0] }).toEqual({
    isUpgraded: false,
    format: 5,
  });
  for (const command of configuration(exchange, config, true)) exchange.apply(command, 1);
  expect(exchange.isUpgraded).toBe(true);
  expect(configuration(exchange, config, false)).toEqual([]);
});

function table() {
  const accounts = new Accounts();
  const account = accounts.add('alice');
  const ids = new EvictedIds(accounts);
  ids.retryMs = 60_000;
  const add = (low: number, nowMs: number): void => {
    if (ids.needs(nowMs, nowMs)) ids.add(account, { low, high: 0, text: '' }, nowMs, nowMs);
  };
  const has = (low: number, nowMs: number): boolean => ids.has(account, '', { low, high: 0, text: '' }, nowMs);
  return { ids, add, has, isFull: (nowMs: number) => ids.isFull({ now: () => nowMs }) };
}

test('unrelated IDs fill the table until they expire, and none is dropped early', () => {
  const { add, has, isFull } = table();
  for (let count = 1; count <= 2 ** 21; count++) add(32 * count, START_MS);
  expect([has(32, START_MS + 60_000), has(33, START_MS + 60_000)]).toEqual([true, false]);
  expect([isFull(START_MS + 60_000), isFull(START_MS + 66_000)]).toEqual([true, false]);
});

test('consecutive IDs share their entries, and the table stays bounded for a month', () => {
  const { ids, add } = table();
  for (let low = 1; low <= 30_000; low++) add(low, START_MS);
  // One page.
  expect(ids.bytes).toBe(16_384);
  for (let step = 0; step < 30 * 24 * 4; step++) add(step, START_MS + 900_000 * step);
  expect(ids.bytes).toBe(16_384);
});
