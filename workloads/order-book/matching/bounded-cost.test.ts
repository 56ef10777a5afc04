import { seededRandom } from '@sluice/runtime/testing';
import { expect, test, vi } from 'vitest';
import { Book, BUY, CANCEL_NEWEST, CANCEL_OLDEST, FILL_OR_KILL, MAX_QUANTITY, SELL } from './book.ts';
import { Ladder, MAX_PRICE, NO_ASK } from './ladder.ts';
import { LadderBudget } from './ladder-budget.ts';
import { Reports } from './reports.ts';
import { RestingOrders } from './resting-orders.ts';

test.for([
  { step: 0, flags: 0 },
  { step: 1, flags: CANCEL_OLDEST },
  { step: 300, flags: CANCEL_NEWEST },
])('unfillable fill-or-kill orders do not each scan the book: %j', ({ step, flags }) => {
  const orders = new RestingOrders();
  const reports = new Reports(16, (full) => Object.assign(full, { count: 0 }));
  const book = new Book(reports, { orders });
  for (let id = 1; id <= 2_000; id++) book.place(id, SELL, 10 + id * step, 1, 0, 1 + (id % 3));
  const visits = vi.spyOn(orders, 'open');
  for (let id = 3_000; id < 3_500; id++) {
    book.place(id, BUY, MAX_PRICE, MAX_QUANTITY, FILL_OR_KILL | flags, 4);
    book.replace(id - 2_999, 10 + id * step, 2, 0);
  }
  expect(book.size).toBe(2_000);
  expect(visits.mock.calls.length).toBeLessThan(6 * 2_000);
});

test.for([0, 200_000])('a ladder with a budget of %i bytes finds scattered prices in little memory', (bytes) => {
  const random = seededRandom(bytes + 1);
  const ladder = new Ladder(new LadderBudget(bytes));
  const levels = new Map<number, number>();
  for (const [size, range] of [
    [4_000, MAX_PRICE],
    [300, 0],
    [4_000, 100_000],
    [0, 0],
  ] as const) {
    while (levels.size < size) {
      const price = 1 + Math.floor(random() * range);
      levels.set(price, ladder.levelFor(price));
      ladder.occupy(ladder.levelAt(price));
    }
    for (const [price, level] of levels) {
      if (levels.size === size) break;
      ladder.vacate(level, price);
      levels.delete(price);
    }
    const prices = [...levels.keys()].sort((a, b) => a - b);
    expect([0, ...prices].map((price) => ladder.above(price))).toEqual([...prices, NO_ASK]);
    expect([...prices, NO_ASK].map((price) => ladder.below(price))).toEqual([0, ...prices]);
    expect(prices.map((price) => ladder.levelAt(price))).toEqual(prices.map((price) => levels.get(price)));
    expect(new Set(levels.values()).size).toBe(size);
  }
  expect(ladder.words.byteLength).toBeLessThanOrEqual(64 * 4_096);
});
