import type { SeededBug } from '../seeded-bug.ts';

const matching = 'workloads/order-book/matching';

export const matchingBugs: readonly SeededBug[] = [
  {
    name: 'the best bid is stale after a cancellation',
    guarantee: 'matching',
    file: `${matching}/queues.ts`,
    edits: [['if (price === this.bid) this.bid = this.ladder.below(price);', '']],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences, by invariant number > 9: canceling the last order of the best level updates the best price immediately',
    },
  },
  {
    name: 'a trade executes at the price of the taker',
    guarantee: 'matching',
    file: `${matching}/matcher.ts`,
    edits: [
      [
        'break; } reports.push(ReportType.trade, price, open,',
        'break; } reports.push(ReportType.trade, this.limit, open,',
      ],
    ],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: "scripted sequences, by invariant number > 8: buys and sells both trade at the maker's price",
    },
  },
  {
    name: 'a replaced order rests at a crossing price without matching',
    guarantee: 'matching',
    file: `${matching}/book.ts`,
    edits: [
      [
        'const remaining = matcher.match(id, side, price, quantity, flags, terms >> OWNER_SHIFT);',
        'const remaining = quantity;',
      ],
    ],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences, by invariant number > 3: a buy moved through the spread matches at the price of the maker and never rests crossed',
    },
  },
  {
    name: 'a fill-or-kill order counts volume that self-trade prevention excludes',
    guarantee: 'matching',
    file: `${matching}/fill-check.ts`,
    edits: [['else if (!passesOver) return false;', 'else missing -= orders.open(slot);']],
    caughtBy: {
      file: `${matching}/properties.test.ts`,
      test: 'properties of the book > agrees with the reference matcher on 10,000 messages of the full flow 21',
    },
  },
  {
    name: 'a stop order triggers one tick too late',
    guarantee: 'matching',
    file: `${matching}/stops.ts`,
    edits: [['price >= this.waiting.ask ||', 'price > this.waiting.ask ||']],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences for all order types > stops need a last price, wait outside the book, and enter it nearest first when their price trades',
    },
  },
  {
    name: 'a buy surplus lowers the auction price',
    guarantee: 'matching',
    file: `${matching}/auction.ts`,
    edits: [['excess > 0)) return { price: high', 'excess > 0)) return { price: low']],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences for all order types > the call phase collects plain limit orders, and the auction matches them at the price that maximizes volume',
    },
  },
  {
    name: 'order IDs are compared by their low 32 bits only',
    guarantee: 'matching',
    file: `${matching}/resting-orders.ts`,
    edits: [['&& this.ids[slot >> 1] === id', '']],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences, by invariant number > 11: prices at both ends of the range, quantities at the upper end and ids above 2^32',
    },
  },
  {
    name: 'the order table keeps a reference to an order that has left the book',
    guarantee: 'matching',
    file: `${matching}/hosted-orders.ts`,
    edits: [['this.host.words[((this.ids[slot >> 1] as number) | 0) + this.word] = 0;', '']],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences, by invariant number > 6: an id is free again after a cancel and after a complete fill, and not before',
    },
  },
];
