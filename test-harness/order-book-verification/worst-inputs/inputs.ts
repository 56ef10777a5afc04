import type { Random } from '@sluice/runtime/clock';
import { FOK_STOP_LIMIT, PORTION_LIMIT } from '../../../workloads/order-book/admission/work-limits.ts';
import { type ExtraTerms, NO_EXTRA, type PlaceCommand } from '../../../workloads/order-book/exchange/command.ts';
import { SELF_TRADES } from '../../../workloads/order-book/exchange/terms.ts';
import { BUY, MAX_QUANTITY, SELL } from '../../../workloads/order-book/matching/book.ts';
import { MAX_PRICE } from '../../../workloads/order-book/matching/ladder.ts';

/** The dimensions of the search, with the values that each can take. */
const DIMENSIONS = {
  /** The number of symbols that the resting orders are spread over. */
  symbols: [1, 4, 256],
  /** How many other symbols are filled and emptied first. */
  earlierFills: [0, 1, 4],
  /** The distance between two prices in ticks. */
  priceStep: [0, 1, 33, 257, 8_191, 524_309],
  clientIdLength: [0, 12, 64],
  expires: [false, true],
  /** The portions of each iceberg order, until the limits are reached. */
  portions: [0, 2, 16, 1_000, 100_000],
  /** The share of the orders that are stop orders, which trigger each other. */
  stopShare: [0, 0.1, 0.5],
  /** The share of the resting volume that each fill-or-kill order requests. Above 1, none is filled. */
  fokShare: [0, 0.001, 0.03, 2],
  selfTrade: SELF_TRADES,
} as const;

export type Input = { readonly [Name in keyof typeof DIMENSIONS]: (typeof DIMENSIONS)[Name][number] };

/** The control of the search: one order makes a million trades. */
export const CONTROL: Input = {
  symbols: 1,
  earlierFills: 0,
  priceStep: 0,
  clientIdLength: 0,
  expires: false,
  portions: 100_000,
  stopShare: 0,
  fokShare: 0,
  selfTrade: 'allow',
};

/** Returns `input` with each dimension drawn again with the probability `rate`. */
export function mutate(input: Input, random: Random, rate: number): Input {
  const drawn = Object.entries(DIMENSIONS)
    .filter(() => random() < rate)
    .map(([name, values]) => [name, values[Math.floor(random() * values.length)]]);
  return { ...input, ...Object.fromEntries(drawn) };
}

export const symbolName = (number: number): string => `S${number}-EUR`;
const ORDERS_PER_ACCOUNT = 10_000;
const FOK_ACCOUNTS = FOK_STOP_LIMIT.perBook / FOK_STOP_LIMIT.perAccount;
const YEAR_2100_MS = 4_102_444_800_000;

/** Orders that may be sent in any order. `fill` leaves the book full, and `attack` causes the work. */
export interface Stage {
  readonly name: 'prepare' | 'fill' | 'attack';
  readonly orders: Iterable<PlaceCommand>;
}

/** Returns the orders of `input` for a book that holds `size` orders. Each account stays within the default limits. */
export function stagesOf(input: Input, size: number, maxPortions = PORTION_LIMIT.perBook): Stage[] {
  let serial = 0;
  const order = (terms: Partial<PlaceCommand>, extra: Partial<ExtraTerms> = {}): PlaceCommand => ({
    kind: 'place',
    timeMs: 0,
    account: 'taker',
    symbol: symbolName(0),
    side: BUY,
    type: 'limit',
    timeInForce: 'GTC',
    postOnly: false,
    price: MAX_PRICE,
    quantity: 1,
    clientOrderId: input.clientIdLength === 0 ? '' : String(++serial).padStart(input.clientIdLength, 'x'),
    ...terms,
    extra: { ...NO_EXTRA, ...extra },
  });
  function* times(count: number, create: (index: number) => PlaceCommand): Iterable<PlaceCommand> {
    for (let index = 0; index < count; index++) yield create(index);
  }
  const accounts = Math.max(5, Math.ceil(size / ORDERS_PER_ACCOUNT));
  const maker = (index: number): string => `maker${index % accounts}`;
  const priceOf = (index: number): number => 2 + ((index * input.priceStep) % (MAX_PRICE - 2));
  const expiry = input.expires ? { expiresMs: YEAR_2100_MS } : {};
  const sweep = (symbol: string): PlaceCommand => order({ symbol, timeInForce: 'IOC', quantity: MAX_QUANTITY });

  const fokStops = input.fokShare === 0 ? 0 : Math.min(FOK_STOP_LIMIT.perBook, size >> 3);
  const stops = Math.floor(size * input.stopShare);
  const asks = size - stops - fokStops;
  const icebergs = input.portions === 0 ? 0 : Math.min(asks, Math.floor(maxPortions / input.portions));
  const lots = (asks - icebergs + icebergs * input.portions) / input.symbols;
  const fok = { timeInForce: 'FOK', quantity: Math.ceil(lots * input.fokShare) } as const;
  const { selfTrade } = input;
  const spread = (index: number): Partial<PlaceCommand> => ({
    account: maker(index),
    symbol: symbolName(index % input.symbols),
  });
  const ask = (index: number, more: Partial<PlaceCommand> = {}, isIceberg = index < icebergs): PlaceCommand =>
    order(
      { ...spread(index), side: SELL, price: priceOf(index), quantity: isIceberg ? input.portions : 1, ...more },
      { ...expiry, displayQuantity: isIceberg ? 1 : 0 },
    );
  const earlier = Array.from({ length: input.earlierFills }, (_, round) => symbolName(255 - round));
  return [
    ...earlier.flatMap((symbol) => [times(size, (index) => ask(index, { symbol }, false)), [sweep(symbol)]]),
    // Stop orders need a last price.
    times(input.symbols, (index) => order({ ...spread(index), side: SELL, price: 1 })),
    times(input.symbols, (index) => sweep(symbolName(index))),
    times(stops, (index) => order(spread(asks + index), { ...expiry, selfTrade, stopPrice: priceOf(index) })),
    times(fokStops, (index) => order({ ...fok, account: `fok${index % FOK_ACCOUNTS}` }, { selfTrade, stopPrice: 2 })),
  ]
    .map((orders): Stage => ({ name: 'prepare', orders }))
    .concat(
      { name: 'fill', orders: times(asks, (index) => ask(index)) },
      {
        name: 'attack',
        orders: times(fokStops, (index) =>
          order(
            { ...fok, quantity: MAX_QUANTITY, account: maker(index) },
            { selfTrade: selfTrade === 'cancelOldest' ? selfTrade : 'allow' },
          ),
        ),
      },
      { name: 'attack', orders: [order({ timeInForce: 'IOC', quantity: stops + fokStops > 0 ? 1 : maxPortions })] },
      { name: 'attack', orders: [sweep(symbolName(0))] },
    );
}
