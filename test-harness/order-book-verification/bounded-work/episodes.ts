import { setTimeout } from 'node:timers/promises';
import { eventually, type Random } from '@sluice/runtime/clock';
import { FOK_STOP_LIMIT, PORTION_LIMIT } from '../../../workloads/order-book/admission/work-limits.ts';
import type { Order } from '../../../workloads/order-book/api/binary/client.ts';
import type { FramePlace } from '../../../workloads/order-book/api/binary/command-frame.ts';
import { MAX_PORTIONS_PER_ORDER } from '../../../workloads/order-book/exchange/deferred-work.ts';
import { BUY, MAX_QUANTITY, SELL, type Side } from '../../../workloads/order-book/matching/book.ts';
import { type LimitedBook, SYMBOL } from './limited-book.ts';

export interface Scale {
  /** The order book's `maxOpenOrders`. The test scenarios (episodes) fill the book to this limit. */
  readonly orders: number;
  /** Number of orders in the scenarios that need order options that only the slower REST API supports. */
  readonly restOrders: number;
  /**
   * Number of accounts that each use up their limits on icebergs and fill-or-kill stops. Five accounts reach the limits
   * of the whole order book.
   */
  readonly accounts: number;
  /** Number of lots that a single order trades against the resting iceberg orders. */
  readonly icebergLots: number;
}

export const FULL_SCALE: Scale = { orders: 250_000, restOrders: 20_000, accounts: 5, icebergLots: MAX_QUANTITY };

export interface EpisodeContext extends Scale {
  readonly book: LimitedBook;
  readonly random: Random;
}

/**
 * A test scenario. It prepares the order book, and returns a function that sends the most expensive request possible.
 */
export type Episode = (context: EpisodeContext) => Promise<() => Promise<unknown>>;

/** The middle price of the test scenarios. Resting buy orders are below it, and resting sell orders above it. */
const MIDDLE = 100_000_000;
const PHASE = `/v1/symbols/${SYMBOL.name}/phase`;
const CONCURRENT_REQUESTS = 32;

const range = <T>(count: number, make: (index: number) => T): T[] => Array.from({ length: count }, (_, at) => make(at));
const pick = <T>(random: Random, values: readonly T[]): T => values[Math.floor(random() * values.length)] as T;
const sideOf = (random: Random): Side => pick(random, [BUY, SELL]);
const opposite = (side: Side): Side => (side === BUY ? SELL : BUY);
/**
 * Returns the price of a resting order on `side` that is `ticks` away from MIDDLE: lower for a buy, higher for a sell.
 */
const behind = (side: Side, ticks: number): number => MIDDLE + (side === BUY ? -ticks : ticks);

function order(side: Side, price: number, quantity: number, more: Partial<FramePlace> = {}): Order {
  return { kind: 'place', symbol: 0, side, price, quantity, ...more };
}

function restOrder(side: Side, price: number, quantity: number, more: object = {}): object {
  const amounts = { price: String(price), quantity: String(quantity) };
  return { symbol: SYMBOL.name, side: side === BUY ? 'buy' : 'sell', ...amounts, ...more };
}

/** Sends an immediate-or-cancel order that trades up to `quantity` against the resting orders on `side`. */
function take({ book }: EpisodeContext, side: Side, quantity = MAX_QUANTITY): Promise<unknown> {
  const taker = restOrder(opposite(side), behind(side, MIDDLE - 1), quantity, { timeInForce: 'IOC' });
  return book.call('taker', 'POST', '/v1/orders', taker);
}

/** Places `count` one-lot orders on `side`, either all at the same price or each at a different one. */
async function fill({ book, random }: EpisodeContext, side: Side, count: number): Promise<void> {
  const step = pick(random, [0, 1, 3]);
  await book.send(
    'maker',
    range(count, (index) => order(side, behind(side, 1 + index * step), 1)),
  );
}

async function concurrently(count: number, send: (index: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < count) await send(next++);
  };
  await Promise.all(range(CONCURRENT_REQUESTS, work));
}

/**
 * Places iceberg orders of various sizes until every account is at its limit. For each size, a pipelined amendment
 * tries to enlarge an iceberg.
 */
async function placeIcebergs({ book, random, accounts }: EpisodeContext, side: Side): Promise<void> {
  const sizes = [2, 1_000, MAX_PORTIONS_PER_ORDER, MAX_PORTIONS_PER_ORDER + 1, 20_000_000, MAX_QUANTITY];
  const iceberg = (portions: number, more: Partial<FramePlace> = {}): Order =>
    order(side, behind(side, pick(random, [1, 1, 2])), portions, { displayQuantity: 1, ...more });
  for (let account = 0; account < accounts; account++) {
    const amended = sizes.flatMap((quantity): Order[] => {
      const clientOrderId = 1 + Math.floor(random() * 2 ** 48);
      return [iceberg(pick(random, sizes), { clientOrderId }), { kind: 'replace', clientOrderId, quantity }];
    });
    await book.send(`iceberg${account}`, [iceberg(MAX_QUANTITY), ...amended]);
    const largest = range(PORTION_LIMIT.perAccount / MAX_PORTIONS_PER_ORDER + 1, () => iceberg(MAX_PORTIONS_PER_ORDER));
    await book.send(`iceberg${account}`, largest);
  }
}

export const EPISODES: Readonly<Record<string, Episode>> = {
  sweep: async (context) => {
    const side = sideOf(context.random);
    await fill(context, side, context.orders + 1);
    return () => take(context, side);
  },

  icebergs: async (context) => {
    const side = sideOf(context.random);
    await placeIcebergs(context, side);
    return () => take(context, side, context.icebergLots);
  },

  // This scenario makes the order book build many large responses at the same time.
  concurrentTakers: async (context) => {
    const side = sideOf(context.random);
    const portions = Math.min(MAX_PORTIONS_PER_ORDER, context.orders);
    const count = 8 * context.accounts;
    const iceberg = order(side, behind(side, 1), portions, { displayQuantity: 1 });
    for (let index = 0; index < count; index++)
      await context.book.send(`iceberg${index % context.accounts}`, [iceberg]);
    return () => Promise.all(range(count, () => take(context, side, portions)));
  },

  // Each stop order trades against the next price level, which triggers the next stop order.
  stopCascade: async (context) => {
    const side = sideOf(context.random);
    const count = Math.floor(context.orders / 2) - 1;
    const stop = (index: number): Order =>
      order(opposite(side), 0, 1, { type: 'market', timeInForce: 'IOC', stopPrice: behind(side, 1 + index) });
    await context.book.send(
      'maker',
      range(count, (index) => order(side, behind(side, 1 + index), 1)),
    );
    await context.book.send('stops', range(count, stop));
    return () => take(context, side, 1);
  },

  // Each fill-or-kill stop order scans all resting orders on the opposite side and cannot be filled.
  fokStops: async (context) => {
    const side = sideOf(context.random);
    const terms = { type: 'market', timeInForce: 'FOK', stopPrice: behind(side, 1) } as const;
    const stops = range(FOK_STOP_LIMIT.perAccount + 1, () => order(opposite(side), 0, MAX_QUANTITY, terms));
    for (let account = 0; account < context.accounts; account++) await context.book.send(`stops${account}`, stops);
    await fill(context, side, context.orders);
    return () => take(context, side, 1);
  },

  auction: async (context) => {
    const { book, random, orders } = context;
    await book.administer(PHASE, { phase: 'call' });
    const collected = (): Order =>
      order(sideOf(random), MIDDLE + Math.floor(random() * orders), 1 + Math.floor(random() * 9));
    await book.send('maker', range(orders, collected));
    return () => book.administer(PHASE, { phase: 'continuous' });
  },

  // Each trade cancels a linked large bid that set the auction price, so the auction needs one round per linked pair.
  linkedAuction: async ({ book, restOrders }) => {
    const pairs = Math.floor(restOrders / 2);
    await concurrently(pairs, async (pair) => {
      const { id } = await book.call('maker', 'POST', '/v1/orders', restOrder(BUY, MIDDLE - pair, 1));
      await book.call('maker', 'POST', '/v1/orders', restOrder(BUY, MIDDLE - pair, MAX_QUANTITY, { linkedTo: id }));
    });
    await book.administer(PHASE, { phase: 'call' });
    await book.send('taker', [order(SELL, 1, pairs)]);
    return () => book.administer(PHASE, { phase: 'continuous' });
  },

  // Orders that arrive after their expiration time are rejected. The next command expires all the others, unless the
  // expiry timer fires first.
  expiry: async (context) => {
    const { book, restOrders } = context;
    const expiresMs = Date.now() + 500 + restOrders;
    const terms = { timeInForce: 'GTD', expiresTime: new Date(expiresMs).toISOString() };
    await concurrently(restOrders, (index) =>
      book.call('maker', 'POST', '/v1/orders', restOrder(BUY, MIDDLE - index, 1, terms)),
    );
    while (Date.now() < expiresMs) await setTimeout(expiresMs - Date.now());
    return () => take(context, BUY);
  },

  killSwitch: async (context) => {
    await fill(context, sideOf(context.random), context.orders);
    return () => context.book.call('maker', 'POST', '/v1/kill-switch');
  },

  cancelAll: async (context) => {
    await fill(context, sideOf(context.random), context.orders);
    return () => context.book.call('maker', 'DELETE', '/orders');
  },
};

/** Cancels the orders that the test scenarios have left open, and sets the last trade price to MIDDLE. */
export async function reset({ book, accounts }: EpisodeContext): Promise<void> {
  const numbered = range(accounts, (account) => [`iceberg${account}`, `stops${account}`]).flat();
  for (const account of ['maker', 'taker', 'stops', ...numbered]) {
    for (const on of [true, false]) await book.administer(`/v1/accounts/${account}/kill-switch`, { on });
  }
  // After millions of trades, the book rejects orders until the outbox has written them.
  const probe = [order(BUY, 1, 1, { timeInForce: 'IOC' })];
  await eventually(
    'the book accepts orders',
    { limitMs: 300_000, everyMs: 100 },
    async () => (await book.send('maker', probe)) === 1,
  );
  await book.send('maker', [order(BUY, MIDDLE, 1), order(SELL, MIDDLE, 1)]);
}

/**
 * Leaves partly filled iceberg and plain orders in the order book, so that comparing its final state with a replay is
 * meaningful.
 */
export async function leaveOrders(context: EpisodeContext): Promise<void> {
  const { book, random, orders } = context;
  const any = (): Order => {
    const displayQuantity = pick(random, [0, 0, 1, 3]);
    return order(sideOf(random), MIDDLE + Math.floor(random() * 50), 3 + Math.floor(random() * 9), { displayQuantity });
  };
  await book.send('maker', range(Math.min(orders, 10_000), any));
}
