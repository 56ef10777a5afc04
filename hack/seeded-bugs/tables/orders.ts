import type { SeededBug } from '../seeded-bug.ts';

const kit = 'workloads/kit';
const admission = 'workloads/order-book/admission';
const api = 'workloads/order-book/api';
const binance = `${api}/binance`;
const binary = `${api}/binary`;
const exchange = 'workloads/order-book/exchange';
const fuzz = 'workloads/order-book-verification/fuzz';
const log = 'workloads/order-book/log';
const streams = `${api}/streams`;

export const ordersBugs: readonly SeededBug[] = [
  {
    name: 'an order trades after its expiry when no sweep of the clock came before',
    guarantee: 'orders',
    file: `${log}/sequencer.ts`,
    edits: [['if (timeMs >= group.dueMs) this.sweep(group, timeMs);', '']],
    caughtBy: { file: `${exchange}/expiry.test.ts`, test: 'nor with the first command after a start' },
  },
  {
    name: 'an order that waits for the disk does not expire',
    guarantee: 'orders',
    file: `${log}/sequencer.ts`,
    edits: [['for (const other of this.underWay) group.dueMs = Math.min(group.dueMs, other.firstExpiryMs);', '']],
    caughtBy: { file: `${exchange}/expiry.test.ts`, test: 'nor when it still waits for the disk itself' },
  },
  {
    name: 'a sweep counts as done when the disk rejected it',
    guarantee: 'orders',
    file: `${log}/sequencer.ts`,
    edits: [
      ['group.dueMs = this.options.exchange.orders.nextExpiryMs;', 'group.dueMs = this.swept;'],
      ['group.dueMs = timeMs + 1;', 'group.dueMs = timeMs + 1;\n    this.swept = timeMs + 1;'],
      ['private onIdle = (): void => undefined;', 'private onIdle = (): void => undefined;\n  private swept = 0;'],
    ],
    caughtBy: { file: `${exchange}/expiry.test.ts`, test: 'nor when the disk had no room for the sweep before' },
  },
  {
    name: 'a span is compared by the time at which it would end',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [["|| (left.lifetime !== 'until' && left.lifetime === right.lifetime)", '']],
    caughtBy: {
      file: `${exchange}/exchange.test.ts`,
      test: 'the order surface > an order with a span is the same when it is sent again later, also after its end; with another span it is not',
    },
  },
  {
    name: 'a day that its month does not have is moved to the next month',
    guarantee: 'orders',
    file: `${admission}/order-request.ts`,
    edits: [['if (isThere && ms > 0)', 'if (ms > 0)']],
    caughtBy: { file: `${admission}/order-request.test.ts`, test: 'there is no time 2027-02-30T12:00:00Z' },
  },
  {
    name: 'an order has paid its limit and not the price of its trades',
    guarantee: 'orders',
    file: `${exchange}/order-table.ts`,
    edits: [['if (!isOwnPrice) {', 'if (price < 0 && !isOwnPrice) {']],
    caughtBy: {
      file: `${exchange}/traded.test.ts`,
      test: '0.4 bought at 90 under a limit of 100 come to 36, and the maker has the same',
    },
  },
  {
    name: 'what an order traded for is a double',
    guarantee: 'orders',
    file: `${exchange}/traded-values.ts`,
    edits: [
      [
        'const low = (words[at] as number) + price * (lots & (TWO_16 - 1)) + (upper & (TWO_16 - 1)) * TWO_16;',
        'const low = ((words[at] as number) + price * lots) % TWO_32;',
      ],
    ],
    caughtBy: { file: `${exchange}/traded.test.ts`, test: 'sums beyond 2^53 are exact' },
  },
  {
    name: 'a Binance-shaped amount has the digits of its tick or lot',
    guarantee: 'orders',
    file: `${binance}/amount.ts`,
    edits: [['const DECIMALS = 8;', 'const DECIMALS = 0;']],
    caughtBy: {
      file: `${streams}/market-data.test.ts`,
      test: 'Binance shape > an order is placed, found, repeated and cancelled',
    },
  },
  {
    name: 'an amount that comes as a number is read as a double',
    guarantee: 'orders',
    file: `${kit}/json-body.ts`,
    edits: [['hasNumber(body, numbers) ? withNumbersAsText(text, numbers) : body', 'body']],
    caughtBy: {
      file: `${kit}/json-body.test.ts`,
      test: 'numbers of named members keep their digits: {"size":100.00000000000000001}',
    },
  },
  {
    name: 'an empty body with a type is a broken one',
    guarantee: 'orders',
    file: `${kit}/json-body.ts`,
    edits: [['if (bytes.length === 0) {', 'if (bytes.length < 0) {']],
    caughtBy: { file: `${kit}/json-body.test.ts`, test: 'a POST may name the type of a body and have none' },
  },
  {
    name: 'a compressed body is read as text',
    guarantee: 'orders',
    file: `${kit}/json-body.ts`,
    edits: [['done(encodingRejection(request), payload)', 'done(null, payload)']],
    caughtBy: { file: `${kit}/json-body.test.ts`, test: 'a body with content-encoding gzip is 415' },
  },
  {
    name: 'a full book rejects what never rests',
    guarantee: 'orders',
    file: `${admission}/admission.ts`,
    edits: [['mayRest(order.terms, order.stopPrice) && !this.isKnown(order)', '!this.isKnown(order)']],
    caughtBy: {
      file: `${api}/one-admission.test.ts`,
      test: 'over every protocol the same: a full book, and what never rests',
    },
  },
  {
    name: 'the binary port takes orders that the book has no room for',
    guarantee: 'orders',
    file: `${binary}/intake.ts`,
    edits: [['admission.rejectionOf(order, ahead)', 'admission.faultOf(order)']],
    caughtBy: {
      file: `${api}/one-admission.test.ts`,
      test: 'over every protocol the same: a full book',
    },
  },
  {
    name: 'commands of the binary port are not counted with their time',
    guarantee: 'orders',
    file: `${binary}/intake.ts`,
    edits: [['observeMany(metrics.acknowledgeSeconds, (clock.monotonic() - started) / 1_000, passed);', '']],
    caughtBy: {
      file: `${binary}/listener.test.ts`,
      test: 'limits > each command that the book answered is counted with the time that it took',
    },
  },
  {
    name: 'the API description names two operations alike',
    guarantee: 'orders',
    file: `${kit}/openapi.ts`,
    edits: [[".replace('*', '{path}')", '']],
    caughtBy: {
      file: `${kit}/openapi.test.ts`,
      test: 'declares what stands in paths, names each operation once, and says what must be there',
    },
  },
  {
    name: 'a repeated client order id places again',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [['result.repeated ? this.repeat(placement) : this.placeNew(', 'this.placeNew(']],
    caughtBy: { file: `${log}/durability.test.ts`, test: 'a repeated client order id is the same order' },
  },
  {
    name: 'a repeated client order id is not compared with its order',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [["if (!isSame) return 'duplicateClientOrderId';", '']],
    caughtBy: { file: `${log}/durability.test.ts`, test: 'a repeated client order id is the same order' },
  },
  {
    name: 'a new total taken for a new remainder',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [['price, quantity - filled, KEEP', 'price, quantity, KEEP']],
    caughtBy: {
      file: `${log}/durability.test.ts`,
      test: 'from a snapshot at any command the rest comes to the same state',
    },
  },
  {
    name: 'a sweep leaves orders that expire at its cut-off',
    guarantee: 'orders',
    file: `${exchange}/expiry-queue.ts`,
    edits: [['entry.expiresMs > timeMs) return', 'entry.expiresMs >= timeMs) return']],
    caughtBy: {
      file: `${log}/durability.test.ts`,
      test: 'a snapshot remembers icebergs, OCOs, stops, expiries and kill switches',
    },
  },
  {
    name: 'the kill switch lets new orders in',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [["if (this.isBlocked(account, name)) return 'accountBlocked';\n    if (expiresMs", 'if (expiresMs']],
    caughtBy: {
      file: `${log}/durability.test.ts`,
      test: 'a snapshot remembers icebergs, OCOs, stops, expiries and kill switches',
    },
  },
  {
    name: 'a forgotten order keeps its client order id',
    guarantee: 'orders',
    file: `${exchange}/order-registry.ts`,
    edits: [['this.closedCount--; this.clientIds.remove(slot);', 'this.closedCount--;']],
    caughtBy: { file: `${log}/record-orders.test.ts`, test: 'a text id is free once its order is forgotten' },
  },
  {
    name: 'where an order was at the start of the batch is where it is',
    guarantee: 'orders',
    file: `${exchange}/client-ids.ts`,
    edits: [['hint !== 0 && this.isAt(hint, account, low, high)', 'hint !== 0']],
    caughtBy: { file: `${log}/record-orders.test.ts`, test: 'the place of a forgotten order is used again' },
  },
  {
    name: 'an order without a client order id has the id 0',
    guarantee: 'orders',
    file: `${exchange}/client-ids.ts`,
    edits: [['if ((low | high) === 0) return 0;', '']],
    caughtBy: { file: `${log}/record-orders.test.ts`, test: 'no order has the client order id 0, whatever the hint' },
  },
  {
    name: 'an order that outlives the ring of ids is lost',
    guarantee: 'orders',
    file: `${exchange}/recent-ids.ts`,
    edits: [['this.others.add(idBefore | 0, before);', '']],
    caughtBy: {
      file: `${log}/record-orders.test.ts`,
      test: 'an order that outlives thousands of others is found',
    },
  },
  {
    name: 'a record reaches the orders of other accounts',
    guarantee: 'orders',
    file: `${exchange}/order-registry.ts`,
    edits: [['slot !== 0 && this.table.words[slot + ACCOUNT] === account ? slot : 0', 'slot']],
    caughtBy: { file: `${log}/record-orders.test.ts`, test: 'each record gets the answer of its order' },
  },
  {
    name: 'records are applied one sequence late',
    guarantee: 'orders',
    file: `${exchange}/exchange.ts`,
    edits: [['++this.sequence, to', 'this.sequence++, to']],
    caughtBy: { file: `${log}/record-orders.test.ts`, test: 'each record gets the answer of its order' },
  },
  {
    name: 'a snapshot forgets a limit',
    guarantee: 'orders',
    file: `${log}/snapshot.ts`,
    edits: [['writeRisk(writer, own);', 'writeRisk(writer, { ...own, maxQuantity: 0 });']],
    caughtBy: {
      file: `${exchange}/risk.test.ts`,
      test: 'an exchange with limits > holds everybody to those of all, and who has own ones to those; they outlive a snapshot',
    },
  },
  {
    name: 'open orders are not counted',
    guarantee: 'orders',
    file: `${exchange}/risk.ts`,
    edits: [['openNotional() + worth', 'worth']],
    caughtBy: { file: `${exchange}/risk.test.ts`, test: 'one order > open orders count together with it' },
  },
  {
    name: 'prices far from the market on the harmless side are rejected',
    guarantee: 'orders',
    file: `${exchange}/risk.ts`,
    edits: [['through * 10_000', 'Math.abs(through) * 10_000']],
    caughtBy: { file: `${exchange}/risk.test.ts`, test: 'one order > a buy far below, where it harms nobody' },
  },
  {
    name: 'a change is not held to the limits',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [['this.risk.isOff ? undefined : this.replaceRisk(market, slot, price, quantity)', 'undefined']],
    caughtBy: {
      file: `${exchange}/risk.test.ts`,
      test: 'an exchange with limits > lets an order be made smaller and nothing larger, whatever the limits became',
    },
  },
  {
    name: 'an order cannot be made smaller',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [['counted = { maxQuantity: grows ? limits.maxQuantity : 0', 'counted = { maxQuantity: limits.maxQuantity']],
    caughtBy: {
      file: `${exchange}/risk.test.ts`,
      test: 'an exchange with limits > lets an order be made smaller and nothing larger, whatever the limits became',
    },
  },
  {
    name: 'the stop of a rejected oco stays',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [['if (limitRejection !== undefined) this.withdraw(stopSlot, Reason.byPartner, stop.timeMs);', '']],
    caughtBy: {
      file: `${exchange}/oco.test.ts`,
      test: 'an OCO > nothing of it is placed when the limit is post-only and would match',
    },
  },
  {
    name: 'the orders of an OCO are not linked',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [['limit.linkedTo = id;', '']],
    caughtBy: { file: `${exchange}/oco.test.ts`, test: 'an OCO > is two orders with two sequences, linked' },
  },
  {
    name: 'a repeated oco places again',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [['result.repeated ? this.repeatOco(stop, limit) : this.placeNewOco(', 'this.placeNewOco(']],
    caughtBy: {
      file: `${exchange}/oco.test.ts`,
      test: 'the client order ids of an OCO > sent again are the same oco, whatever became of it',
    },
  },
  {
    name: 'a sign is taken, and forgotten',
    guarantee: 'orders',
    file: `${exchange}/decimal.ts`,
    edits: [['/^(0|[1-9]\\d*)(?:\\.(\\d+))?$/', '/^-?(0|[1-9]\\d*)(?:\\.(\\d+))?$/']],
    caughtBy: {
      file: `${fuzz}/fuzz.test.ts`,
      test: 'rest > all that was ever found, and what comes of it, keeps the rules',
    },
  },
  {
    name: 'a price between two ticks is cut',
    guarantee: 'orders',
    file: `${exchange}/decimal.ts`,
    edits: [["if (fraction.length > this.scale || units % this.units !== 0n) return 'offStep';", '']],
    caughtBy: {
      file: `${fuzz}/fuzz.test.ts`,
      test: 'rest > all that was ever found, and what comes of it, keeps the rules',
    },
  },
  {
    name: 'a number beyond the range is taken',
    guarantee: 'orders',
    file: `${exchange}/decimal.ts`,
    edits: [["steps > BigInt(max) ? 'outOfRange' : Number(steps)", 'Number(steps)']],
    caughtBy: { file: `${exchange}/decimal.test.ts`, test: 'text to steps > "21474836.48" is outOfRange' },
  },
  {
    name: 'a client order id loses its highest digits',
    guarantee: 'orders',
    file: `${binary}/command-frame.ts`,
    edits: [['view.getUint32(at + ID + 4, true) > MAX_HIGH ? INVALID_CLIENT_ORDER_ID : 0', '0']],
    caughtBy: {
      file: `${fuzz}/fuzz.test.ts`,
      test: 'binary > all that was ever found, and what comes of it, keeps the rules',
    },
  },
  {
    name: 'more is shown than there is',
    guarantee: 'orders',
    file: `${exchange}/placement.ts`,
    edits: [['(timeInForceOf(terms) !== 0 || displayQuantity > quantity)', 'timeInForceOf(terms) !== 0']],
    caughtBy: {
      file: `${api}/one-admission.test.ts`,
      test: 'over every protocol the same: an iceberg that shows more than it has',
    },
  },
  {
    name: 'the beginning of a frame is lost with the end of a read',
    guarantee: 'orders',
    file: `${binary}/held-bytes.ts`,
    edits: [['this.bytes.length === 0 ? chunk : this.joined(chunk)', 'chunk']],
    caughtBy: {
      file: `${fuzz}/fuzz.test.ts`,
      test: 'binary > all that was ever found, and what comes of it, keeps the rules',
    },
  },
  {
    name: 'a name is taken before all of it is here',
    guarantee: 'orders',
    file: `${binary}/hello.ts`,
    edits: [['if (bytes.length < HELLO_BYTES + length) return undefined;', '']],
    caughtBy: {
      file: `${fuzz}/fuzz.test.ts`,
      test: 'binary > all that was ever found, and what comes of it, keeps the rules',
    },
  },
  {
    name: 'a rejection overtakes the results before it',
    guarantee: 'orders',
    file: `${binary}/answer-queue.ts`,
    edits: [['oldest?.isAnswered;', 'oldest !== undefined;']],
    caughtBy: {
      file: `${fuzz}/fuzz.test.ts`,
      test: 'binary > all that was ever found, and what comes of it, keeps the rules',
    },
  },
  {
    name: 'the result of one command is given to another',
    guarantee: 'orders',
    file: `${binary}/intake.ts`,
    edits: [
      [
        'const request = frames.getUint32(frameAt + REQUEST, true);',
        'const request = frames.getUint32(REQUEST, true);',
      ],
    ],
    caughtBy: {
      file: `${fuzz}/fuzz.test.ts`,
      test: 'binary > all that was ever found, and what comes of it, keeps the rules',
    },
  },
];
