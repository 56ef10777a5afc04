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
    name: 'canceling an order in the middle of a queue loses the orders behind it',
    guarantee: 'matching',
    file: `${matching}/queues.ts`,
    edits: [['if (previous !== 0) words[previous + NEXT] = next;', 'if (previous !== 0) words[previous + NEXT] = 0;']],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences, by invariant number > 1: canceling orders in the middle and at the end of a level keeps the others',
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
    name: 'the remainder of an immediate-or-cancel order rests in the book',
    guarantee: 'matching',
    file: `${matching}/book.ts`,
    edits: [['if ((flags & IMMEDIATE) === 0) matcher', 'if ((flags & FILL_OR_KILL) === 0) matcher']],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences, by invariant number > 10: an immediate-or-cancel order never rests, whether it is partly filled or unfilled',
    },
  },
  {
    name: 'a fill-or-kill order counts volume beyond its limit price',
    guarantee: 'matching',
    file: `${matching}/fill-check.ts`,
    edits: [['&& (side === BUY ? price >= limit : price <= limit)) {', ') {']],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences, by invariant number > 10: a fill-or-kill order fills completely or changes nothing, and a post-only order never takes liquidity',
    },
  },
  {
    name: 'a post-only order can trade at its limit price',
    guarantee: 'matching',
    file: `${matching}/matcher.ts`,
    edits: [
      [
        'if ((flags & POST_ONLY) !== 0 && this.meets(side, limit)) return',
        'if ((flags & POST_ONLY) !== 0 && this.meets(side, side === BUY ? limit - 1 : limit + 1)) return',
      ],
    ],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences, by invariant number > 10: a fill-or-kill order fills completely or changes nothing, and a post-only order never takes liquidity',
    },
  },
  {
    name: 'an order keeps its time priority when its quantity increases',
    guarantee: 'matching',
    file: `${matching}/book.ts`,
    edits: [['&& quantity <= matcher.open(slot)) {', ') {']],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences, by invariant number > 4: with KEEP_PRIORITY, a decrease keeps time priority and an increase loses it',
    },
  },
  {
    name: 'a duplicate order ID is accepted',
    guarantee: 'matching',
    file: `${matching}/book.ts`,
    edits: [['if (matcher.orders.find(id) !== 0) return Reason.duplicateId;', '']],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences, by invariant number > 6: an id is free again after a cancel and after a complete fill, and not before',
    },
  },
  {
    name: 'an iceberg order is removed after its first portion',
    guarantee: 'matching',
    file: `${matching}/matcher.ts`,
    edits: [['this.queues.unlink(slot); if (hidden === 0) {', 'this.queues.unlink(slot); if (hidden >= 0) {']],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences for all order types > an iceberg shows a portion at a time, and each new one waits behind those at its price',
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
    name: 'a prevented self-trade is reported as a trade',
    guarantee: 'matching',
    file: `${matching}/matcher.ts`,
    edits: [
      [
        'lots = Math.min(open, quantity); this.reports.push(ReportType.prevented,',
        'lots = Math.min(open, quantity); this.reports.push(ReportType.trade,',
      ],
    ],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences for all order types > self-trade prevention cancels the newer order, the older order or both, or decrements both',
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
    name: 'a trade of one OCO leg does not cancel the other',
    guarantee: 'matching',
    file: `${matching}/matcher.ts`,
    edits: [['if ((terms & LINKED) !== 0) this.cancelPartner(maker);', '']],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences for all order types > an OCO order cancels its partner when it trades, is triggered or is canceled',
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
    name: 'an auction leaves the book crossed after it cancels an OCO leg',
    guarantee: 'matching',
    file: `${matching}/auction.ts`,
    edits: [
      ['clearing !== undefined; clearing = nextClearing()) {', 'clearing !== undefined; clearing = undefined) {'],
    ],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences for all order types > an auction repeats if canceling a linked order leaves the book crossed',
    },
  },
  {
    name: 'a trading halt allows order replacements',
    guarantee: 'matching',
    file: `${matching}/book.ts`,
    edits: [['if (phase !== Reason.none) return phase;\n    if (price <', 'if (price <']],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences for all order types > a halt rejects all but cancels; a band rejects limits and narrows market orders',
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
  {
    name: 'a freed record is given to two orders',
    guarantee: 'matching',
    file: `${matching}/order-records.ts`,
    edits: [['this.free = this.words[slot + NEXT] as number;', '']],
    caughtBy: {
      file: `${matching}/invariants.test.ts`,
      test: 'scripted sequences for all order types > an OCO order cancels its partner when it trades, is triggered or is canceled',
    },
  },
  {
    name: 'a reclaimed page of the price ladder stays in the directory',
    guarantee: 'matching',
    file: `${matching}/ladder.ts`,
    edits: [['this.directory[(chunk << CHUNK_BITS) | (number & CHUNK_MASK)] = 0;', '']],
    caughtBy: {
      file: `${matching}/properties.test.ts`,
      test: 'properties of the book > agrees with the reference matcher on prices across the whole range, which allocate and free pages',
    },
  },
  {
    name: 'a block of the price ladder is reclaimed while it holds orders',
    guarantee: 'matching',
    file: `${matching}/ladder.ts`,
    edits: [['if (at !== 0 && this.pages[at] === 0) this', 'if (at !== 0) this']],
    caughtBy: {
      file: `${matching}/properties.test.ts`,
      test: 'properties of the book > agrees with the reference matcher on prices across the whole range, which allocate and free pages',
    },
  },
];
