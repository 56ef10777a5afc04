import { expect, test } from 'vitest';
import { isHonest } from './honesty.ts';
import { compare, TradeRecord } from './ledger.ts';

test('the comparison finds missing, repeated and altered entries', () => {
  const expected = [1, 2, 3].map((number) => ({ number, side: 'buy' }));
  const one = { number: '1.00', side: 'buy', other: 'ignored' };
  expect(compare(expected, [one])).toEqual({ missing: 2, doubled: 0 });
  expect(compare(expected, [one, one, { number: '2', side: 'sell' }])).toEqual({ missing: 2, doubled: 2 });
});

test('the check of a response finds a missing fill, a false time and a timeline that has ended', () => {
  const order = (id: number, acknowledgedMs: number) =>
    ({ account: 'a', side: 'buy', orderId: `${id}`, acknowledgedMs }) as const;
  const orders = [order(3, 100), order(5, 200)];
  const lost = new TradeRecord(
    orders.map((one, at) => ({ number: at + 1, price: 1, quantity: 1, time: '', parties: [one] })),
    orders,
  );
  const kept = lost.through(3, { reusesNumbers: true });
  kept.orders.push(order(4, 900));
  const check = (change: object) =>
    isHonest({ sentMs: 300, sequence: 5, timeMs: 250, complete: true, traded: 2, ...change }, 'a', [lost, kept]);
  expect(check({})).toBe(true);
  const lies = [
    { traded: 0 },
    { sequence: 3 },
    { timeMs: 950 },
    { sentMs: 20_000 },
    { required: { sequence: 4, ledger: kept } },
  ];
  expect(lies.filter(check)).toEqual([]);
});
