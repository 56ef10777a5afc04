import { expect } from 'vitest';
import type { Exchange } from '../../../workloads/order-book/exchange/exchange.ts';
import type { Order } from '../../../workloads/order-book/exchange/order.ts';
import type { Trade } from '../../../workloads/order-book/exchange/trade.ts';
import type { BookStore } from '../../../workloads/order-book/log/book-store.ts';
import { Sequencer } from '../../../workloads/order-book/log/sequencer.ts';
import { CALL } from '../../../workloads/order-book/matching/book.ts';
import { Reason } from '../../../workloads/order-book/matching/reports.ts';
import { place, START_MS, type Stage, stages, stagesThrough } from '../writers/book-commands.ts';

// The state that the inputs of writers/book-commands.ts lead to. Times are milliseconds after START_MS.

interface Expected {
  /** The sequence number of the stage's last command. */
  readonly sequence: number;
  readonly orders: readonly string[];
  /** Checks the parts of the exchange's state that do not belong to an order. */
  readonly check: (exchange: Exchange) => void;
}

const expected: Record<Stage, Expected> = {
  limitOrders: {
    sequence: 10,
    orders: [
      '3 alice/first BTC-EUR buy limit GTC 12@101 placed=10@100 filled=5 traded=501 open t=1..100',
      '4 bob/ BTC-EUR sell limit FOK 4@99 filled=4 traded=400 filled t=2..2',
      '5 bob/42 BTC-EUR sell limit GTC postOnly 5@105 filled=2 traded=210 open t=3..4',
      '6 carol/ BTC-EUR buy market IOC 2@0 filled=2 traded=210 filled t=4..4',
      '8 carol/ BTC-EUR buy limit GTC 3@101 open t=6..6',
      '9 alice/ BTC-EUR buy limit GTC 1@90 cancelled reason=byRequest t=7..8',
    ],
    check: ({ markets, limits }) => {
      expect(markets.get('BTC-EUR')?.config).toEqual({ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' });
      expect(limits).toEqual({ maxOrdersPerAccount: 50, closedOrdersKept: 100 });
    },
  },
  advancedOrders: {
    sequence: 22,
    orders: [
      '13 alice/ ETH-EUR sell limit GTC 20@200 display=5 filled=7 traded=1400 open t=10..11',
      '14 bob/ ETH-EUR buy limit GTC 7@200 filled=7 traded=1400 filled t=11..11',
      '15 bob/ ETH-EUR buy limit GTC 2@220 stop=210 waiting cancelOldest open t=12..12',
      '16 carol/ ETH-EUR buy limit GTC 1@150 until=14 cancelled reason=expired t=13..14',
      '18 dave/ ETH-EUR buy limit GTC 1@140 cancelled reason=killed t=15..16',
      '22 alice/ SOL-EUR buy limit GTC 2@30 open t=18..18',
    ],
    check: ({ markets, blocked }) => {
      const eth = markets.get('ETH-EUR');
      const resting: number[][] = [];
      eth?.eachOrder(1, (...order) => resting.push(order));
      expect(resting[0], 'ID, price, shown and hidden quantity of the iceberg').toEqual([13, 200, 3, 10]);
      expect(eth?.config).toEqual({ name: 'ETH-EUR', tickSize: '0.05', lotSize: '0.001' });
      expect(eth?.book.band).toEqual({ lowest: 10, highest: 1_000 });
      expect(eth?.book.lastPrice).toBe(200);
      expect(eth?.latestTrades(10).map(describeTrade)).toEqual(ethTrades.toReversed());
      expect(markets.get('SOL-EUR')?.book.phase).toBe(CALL);
      expect([...blocked]).toEqual(['dave']);
    },
  },
  commandRecords: {
    sequence: 26,
    orders: [
      '24 erin/7 BTC-EUR sell limit GTC 6@110 open t=20..20',
      '25 erin/8 BTC-EUR sell limit GTC 1@111 cancelled reason=byRequest t=20..20',
    ],
    check: ({ orders }) => expect(orders.numberOf('erin')).toBe(1),
  },
  riskAndOco: {
    sequence: 30,
    orders: [
      '29 alice/loss ETH-EUR sell limit GTC 3@175 stop=180 waiting partner=30 open t=30..30',
      '30 alice/profit ETH-EUR sell limit GTC 3@250 partner=29 open t=30..30',
    ],
    check: ({ risk }) => {
      const limits = { maxQuantity: 500, maxNotional: 60_000, maxOpenNotional: 700_000, maxDistance: 8_000 };
      expect([...risk.entries()]).toEqual([['alice', 0, limits]]);
      expect(risk.maxOrdersEntries()).toEqual([['bob', 20]]);
    },
  },
  lifetimes: {
    sequence: 33,
    orders: [
      '31 carol/ BTC-EUR buy limit GTC 2@95 oneHour=3600000 open t=40..40',
      '32 bob/low BTC-EUR sell limit GTC 3@79 stop=80 waiting oneDay=86400000 partner=33 open t=41..41',
      '33 bob/high BTC-EUR sell limit GTC 3@130 oneDay=86400000 partner=32 open t=41..41',
    ],
    check: ({ orders }) => expect(orders.nextExpiryMs).toBe(START_MS + 3_600_000),
  },
};

/** The sequence number of a fixture's last command, which is the order that was submitted after the snapshot. */
export const lastSequence = (stage: Stage): number => expected[stage].sequence + 1;

export const ethTrades = ['#1 5@200 maker=13 taker=14 buy t=11', '#2 2@200 maker=13 taker=14 buy t=11'] as const;

export function btcTrades(stage: Stage): [string, string, string] {
  return [
    '#1 4@100 maker=3 taker=4 sell t=2',
    '#2 2@105 maker=5 taker=6 buy t=4',
    `#3 1@101 maker=3 taker=${lastSequence(stage)} sell t=100`,
  ];
}

/**
 * The trades expected from the order that `expectToContinue` submits. They show that the restored order 3 still has
 * priority over order 8.
 */
export function nextTrades(stage: Stage): string[] {
  const taker = lastSequence(stage) + 1;
  return [`#4 7@101 maker=3 taker=${taker} sell t=200`, `#5 1@101 maker=8 taker=${taker} sell t=200`];
}

/**
 * Asserts that `exchange` reflects the inputs of all stages through `stage`, and the order that was submitted after the
 * snapshot.
 */
export function expectBook(exchange: Exchange, stage: Stage): void {
  const included = stagesThrough(stage).map((name) => expected[name]);
  const last = lastSequence(stage);
  expect(exchange.sequence).toBe(last);
  const orders = Array.from({ length: last }, (_, index) => exchange.orders.get(index + 1) ?? []).flat();
  expect(orders.map(describeOrder)).toEqual([
    ...included.flatMap((part) => part.orders),
    `${last} frank/ BTC-EUR sell limit GTC 1@101 filled=1 traded=101 filled t=100..100`,
  ]);
  expect(exchange.markets.get('BTC-EUR')?.latestTrades(10).map(describeTrade)).toEqual(btcTrades(stage).toReversed());
  for (const { check } of included) check(exchange);
}

/**
 * Asserts that the order book matches a new order and recognizes a stored client order ID. The check consumes two
 * sequence numbers.
 */
export async function expectToContinue(
  { exchange, log }: Pick<BookStore, 'exchange' | 'log'>,
  stage: Stage,
): Promise<void> {
  const sequencer = new Sequencer({ exchange, log, maxPending: 10 });
  const outcome = await sequencer.submit(place(200, 'grace', 'BTC-EUR', { side: 1, price: 101, quantity: 8 }));
  expect(outcome).toMatchObject({ kind: 'order', order: { id: lastSequence(stage) + 1, status: 'filled' } });
  expect(outcome.kind === 'order' && outcome.trades.map(describeTrade)).toEqual(nextTrades(stage));
  const retried = await sequencer.submit({ ...stages.limitOrders[2], timeMs: START_MS + 201 });
  expect(retried).toMatchObject({ kind: 'order', repeated: true, order: { id: 3, status: 'filled' } });
  await sequencer.stop();
}

export function describeTrade({ sequence, quantity, price, makerId, takerId, takerSide, timeMs }: Trade): string {
  return `#${sequence} ${quantity}@${price} maker=${makerId} taker=${takerId} ${SIDES[takerSide]} t=${timeMs - START_MS}`;
}

const SIDES = ['buy', 'sell'];

/** One line with every field of the order that differs from its default. */
function describeOrder(order: Order): string {
  const { id, market, extra, placed, price, quantity, filled } = order;
  const partner = order.status === 'open' ? market.partnerOf(id) : 0;
  const words = [
    `${id} ${order.account}/${order.clientOrderId} ${market.config.name}`,
    `${SIDES[order.side]} ${order.type} ${order.timeInForce}`,
    order.postOnly && 'postOnly',
    `${quantity}@${price}`,
    (placed.price !== price || placed.quantity !== quantity) && `placed=${placed.quantity}@${placed.price}`,
    extra?.displayQuantity && `display=${extra.displayQuantity}`,
    extra?.stopPrice && `stop=${extra.stopPrice}`,
    order.status === 'open' && market.isWaiting(id) && 'waiting',
    extra?.selfTrade !== 'allow' && extra?.selfTrade,
    extra?.expiresMs && `${extra.lifetime}=${extra.expiresMs - START_MS}`,
    partner && `partner=${partner}`,
    filled && `filled=${filled} traded=${order.traded}`,
    order.status,
    order.reason && `reason=${Object.entries(Reason).find(([, code]) => code === order.reason)?.[0]}`,
    `t=${order.createdMs - START_MS}..${order.updatedMs - START_MS}`,
  ];
  return words.filter(Boolean).join(' ');
}
