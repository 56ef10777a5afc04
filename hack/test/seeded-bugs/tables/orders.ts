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
    name: 'an expired order trades because no expiry sweep preceded the command',
    guarantee: 'orders',
    file: `${log}/sequencer.ts`,
    edits: [['if (timeMs >= group.dueMs) this.sweep(group, timeMs);', '']],
    caughtBy: {
      file: `${exchange}/expiry.test.ts`,
      test: 'an expired order does not trade with the first command after a restart',
    },
  },
  {
    name: 'an order that is waiting to be journaled does not expire',
    guarantee: 'orders',
    file: `${log}/sequencer.ts`,
    edits: [['for (const other of this.inFlight) group.dueMs = Math.min(group.dueMs, other.firstExpiryMs);', '']],
    caughtBy: {
      file: `${exchange}/expiry.test.ts`,
      test: 'an order that expires while it is being written to disk does not trade afterward',
    },
  },
  {
    name: 'an expiry sweep counts as done although its journal write failed',
    guarantee: 'orders',
    file: `${log}/sequencer.ts`,
    edits: [
      ['group.dueMs = this.options.exchange.orders.nextExpiryMs;', 'group.dueMs = this.swept;'],
      ['group.dueMs = timeMs + 1;', 'group.dueMs = timeMs + 1;\n    this.swept = timeMs + 1;'],
      ['private onIdle = (): void => undefined;', 'private onIdle = (): void => undefined;\n  private swept = 0;'],
    ],
    caughtBy: {
      file: `${exchange}/expiry.test.ts`,
      test: 'an expired order does not trade after a full disk rejected the previous sweep',
    },
  },
  {
    name: 'a retried order with a relative lifetime is compared by its absolute expiry time',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [["|| (left.lifetime !== 'until' && left.lifetime === right.lifetime)", '']],
    caughtBy: {
      file: `${exchange}/exchange.test.ts`,
      test: 'order types and trading controls > a retry with the same relative expiry is the same order even after it expires, and a different one is not',
    },
  },
  {
    name: 'an invalid day of the month rolls over into the next month',
    guarantee: 'orders',
    file: `${admission}/order-request.ts`,
    edits: [['if (isExistingDay && ms > 0)', 'if (ms > 0)']],
    caughtBy: {
      file: `${admission}/order-request.test.ts`,
      test: 'rejects the invalid timestamp 2027-02-30T12:00:00Z',
    },
  },
  {
    name: 'the traded value of an order uses its limit price instead of its trade prices',
    guarantee: 'orders',
    file: `${exchange}/storage/order-table.ts`,
    edits: [['if (!isOwnPrice) {', 'if (price < 0 && !isOwnPrice) {']],
    caughtBy: {
      file: `${exchange}/risk/traded.test.ts`,
      test: 'buying 0.4 at 90 with a limit of 100 gives both orders a traded value of 36',
    },
  },
  {
    name: 'the traded value of an order is computed in floating point',
    guarantee: 'orders',
    file: `${exchange}/risk/traded-values.ts`,
    edits: [
      [
        'const low = (words[at] as number) + price * (lots & (TWO_16 - 1)) + (upper & (TWO_16 - 1)) * TWO_16;',
        'const low = ((words[at] as number) + price * lots) % TWO_32;',
      ],
    ],
    caughtBy: { file: `${exchange}/risk/traded.test.ts`, test: 'sums beyond 2^53 are exact' },
  },
  {
    name: 'the Binance-compatible API formats amounts without eight decimals',
    guarantee: 'orders',
    file: `${binance}/amount.ts`,
    edits: [['const DECIMALS = 8;', 'const DECIMALS = 0;']],
    caughtBy: {
      file: `${streams}/market-data.test.ts`,
      test: 'the Binance-compatible API > places, finds, retries and cancels an order',
    },
  },
  {
    name: 'an amount that is sent as a JSON number is parsed as a double',
    guarantee: 'orders',
    file: `${kit}/http/json-body.ts`,
    edits: [['hasNumber(body, numbers) ? withNumbersAsText(text, numbers) : body', 'body']],
    caughtBy: {
      file: `${kit}/http/json-body.test.ts`,
      test: 'numbers in the specified fields keep their digits: {"size":100.00000000000000001}',
    },
  },
  {
    name: 'an empty body with a Content-Type is rejected as malformed',
    guarantee: 'orders',
    file: `${kit}/http/json-body.ts`,
    edits: [['if (bytes.length === 0) {', 'if (bytes.length < 0) {']],
    caughtBy: { file: `${kit}/http/json-body.test.ts`, test: 'a POST may have a content type and no body' },
  },
  {
    name: 'a compressed body is parsed as text',
    guarantee: 'orders',
    file: `${kit}/http/json-body.ts`,
    edits: [['done(encodingRejection(request), payload)', 'done(null, payload)']],
    caughtBy: { file: `${kit}/http/json-body.test.ts`, test: 'a body with content-encoding gzip gets 415' },
  },
  {
    name: 'a full order book rejects orders that never rest',
    guarantee: 'orders',
    file: `${admission}/admission.ts`,
    edits: [['mayRest(order.terms, order.stopPrice) && !this.isKnown(order)', '!this.isKnown(order)']],
    caughtBy: {
      file: `${api}/one-admission.test.ts`,
      test: 'every protocol gives the same result: a non-resting order in a full book',
    },
  },
  {
    name: 'the binary port accepts orders when the order book is full',
    guarantee: 'orders',
    file: `${binary}/intake.ts`,
    edits: [['admission.rejectionOf(order, ahead)', 'admission.validationRejectionOf(order)']],
    caughtBy: {
      file: `${api}/one-admission.test.ts`,
      test: 'every protocol gives the same result: a full book',
    },
  },
  {
    name: 'the latency of commands on the binary port is not recorded',
    guarantee: 'orders',
    file: `${binary}/intake.ts`,
    edits: [['observeMany(metrics.acknowledgeSeconds, (clock.monotonic() - started) / 1_000, passed);', '']],
    caughtBy: {
      file: `${binary}/listener.test.ts`,
      test: 'limits > records the count and latency of every acknowledged command',
    },
  },
  {
    name: 'the OpenAPI document gives two operations the same name',
    guarantee: 'orders',
    file: `${kit}/http/openapi.ts`,
    edits: [[".replace('*', '{path}')", '']],
    caughtBy: {
      file: `${kit}/http/openapi.test.ts`,
      test: 'declares path parameters, unique operation IDs and required inputs',
    },
  },
  {
    name: 'a repeated client order ID places a second order',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [['result.repeated ? this.repeat(placement) : this.placeNew(', 'this.placeNew(']],
    caughtBy: { file: `${log}/durability.test.ts`, test: 'a repeated client order ID returns the original order' },
  },
  {
    name: 'an order with a repeated client order ID is not compared with the original',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [["if (!isSame) return 'duplicateClientOrderId';", '']],
    caughtBy: { file: `${log}/durability.test.ts`, test: 'a repeated client order ID returns the original order' },
  },
  {
    name: 'the new total quantity of an amendment is used as the remaining quantity',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [['price, quantity - filled, KEEP_PRIORITY', 'price, quantity, KEEP_PRIORITY']],
    caughtBy: {
      file: `${log}/durability.test.ts`,
      test: 'a snapshot at any command plus the remaining journal restores the same state',
    },
  },
  {
    name: 'an expiry sweep skips orders that expire exactly at its cutoff',
    guarantee: 'orders',
    file: `${exchange}/storage/expiry-queue.ts`,
    edits: [['this.expiryOf(slot) > timeMs) return', 'this.expiryOf(slot) >= timeMs) return']],
    caughtBy: {
      file: `${log}/durability.test.ts`,
      test: 'a snapshot preserves icebergs, OCOs, stops, expiry times and kill switches',
    },
  },
  {
    name: 'the kill switch does not block new orders',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [["if (this.isBlocked(account, name)) return 'accountBlocked';\n    if (expiresMs", 'if (expiresMs']],
    caughtBy: {
      file: `${log}/durability.test.ts`,
      test: 'a snapshot preserves icebergs, OCOs, stops, expiry times and kill switches',
    },
  },
  {
    name: 'the client order ID of an evicted order is not released',
    guarantee: 'orders',
    file: `${exchange}/storage/order-registry.ts`,
    edits: [['this.closedCount--; this.clientIds.remove(slot);', 'this.closedCount--;']],
    caughtBy: {
      file: `${log}/record-orders.test.ts`,
      test: 'a text client order ID can be reused once its order is evicted',
    },
  },
  {
    name: 'an order slot that was looked up at the start of a batch is not revalidated',
    guarantee: 'orders',
    file: `${exchange}/storage/client-ids.ts`,
    edits: [['hint !== 0 && this.isAt(hint, account, low, high)', 'hint !== 0']],
    caughtBy: { file: `${log}/record-orders.test.ts`, test: 'the slot of an evicted order is reused' },
  },
  {
    name: 'an order without a client order ID is found under ID 0',
    guarantee: 'orders',
    file: `${exchange}/storage/client-ids.ts`,
    edits: [['if ((low | high) === 0) return 0;', '']],
    caughtBy: {
      file: `${log}/record-orders.test.ts`,
      test: 'client order ID 0 matches no order, regardless of the hint',
    },
  },
  {
    name: 'an order that outlives the ring buffer of recent IDs is lost',
    guarantee: 'orders',
    file: `${exchange}/storage/recent-ids.ts`,
    edits: [['this.others.add(idBefore | 0, before);', '']],
    caughtBy: {
      file: `${log}/record-orders.test.ts`,
      test: 'an order that outlives thousands of others is found',
    },
  },
  {
    name: 'a command can affect the orders of other accounts',
    guarantee: 'orders',
    file: `${exchange}/storage/order-registry.ts`,
    edits: [['slot !== 0 && this.table.words[slot + ACCOUNT] === account ? slot : 0', 'slot']],
    caughtBy: { file: `${log}/record-orders.test.ts`, test: 'each record gets the result of its own order' },
  },
  {
    name: 'commands are applied with a sequence number that is off by one',
    guarantee: 'orders',
    file: `${exchange}/exchange.ts`,
    edits: [['++this.sequence, to', 'this.sequence++, to']],
    caughtBy: { file: `${log}/record-orders.test.ts`, test: 'each record gets the result of its own order' },
  },
  {
    name: 'a snapshot loses a risk limit',
    guarantee: 'orders',
    file: `${log}/snapshot.ts`,
    edits: [['writeRisk(writer, own);', 'writeRisk(writer, { ...own, maxQuantity: 0 });']],
    caughtBy: {
      file: `${exchange}/risk/risk.test.ts`,
      test: 'an exchange with limits > applies default limits unless an account has its own, and keeps them in a snapshot',
    },
  },
  {
    name: 'open orders do not count toward the notional limit',
    guarantee: 'orders',
    file: `${exchange}/risk/risk.ts`,
    edits: [['openNotional() + worth', 'worth']],
    caughtBy: {
      file: `${exchange}/risk/risk.test.ts`,
      test: 'one order > open orders count toward the open notional limit',
    },
  },
  {
    name: 'the price deviation limit rejects passive orders far from the market',
    guarantee: 'orders',
    file: `${exchange}/risk/risk.ts`,
    edits: [['through * 10_000', 'Math.abs(through) * 10_000']],
    caughtBy: { file: `${exchange}/risk/risk.test.ts`, test: 'one order > a buy far below the last price' },
  },
  {
    name: 'an amendment bypasses the risk limits',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [['this.risk.isOff ? undefined : this.replaceRisk(market, slot, price, quantity)', 'undefined']],
    caughtBy: {
      file: `${exchange}/risk/risk.test.ts`,
      test: 'an exchange with limits > allows reducing an order but not enlarging it after the limits are lowered',
    },
  },
  {
    name: 'a lowered risk limit prevents reducing an order',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [['counted = { maxQuantity: grows ? limits.maxQuantity : 0', 'counted = { maxQuantity: limits.maxQuantity']],
    caughtBy: {
      file: `${exchange}/risk/risk.test.ts`,
      test: 'an exchange with limits > allows reducing an order but not enlarging it after the limits are lowered',
    },
  },
  {
    name: 'the stop leg of a rejected OCO stays open',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [['if (limitRejection !== undefined) this.withdraw(stopSlot, Reason.byPartner, stop.timeMs);', '']],
    caughtBy: {
      file: `${exchange}/oco.test.ts`,
      test: 'an OCO > places neither order when the limit order is post-only and would match',
    },
  },
  {
    name: 'the legs of an OCO are not linked',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [['limit.linkedTo = id;', '']],
    caughtBy: {
      file: `${exchange}/oco.test.ts`,
      test: 'an OCO > consists of two linked orders with consecutive sequence numbers',
    },
  },
  {
    name: 'a repeated OCO is placed a second time',
    guarantee: 'orders',
    file: `${exchange}/order-entry.ts`,
    edits: [['result.repeated ? this.repeatOco(stop, limit) : this.placeNewOco(', 'this.placeNewOco(']],
    caughtBy: {
      file: `${exchange}/oco.test.ts`,
      test: 'the client order ids of an OCO > a retry returns the same pair, even if it has changed since',
    },
  },
  {
    name: 'a negative amount is accepted and its sign is dropped',
    guarantee: 'orders',
    file: `${exchange}/decimal.ts`,
    edits: [
      ['/^(0|[1-9]\\d*)(?:\\.(\\d+))?$/', '/^-?(0|[1-9]\\d*)(?:\\.(\\d+))?$/'],
      ['Number(text) * this.unitsPerOne', 'Math.abs(Number(text)) * this.unitsPerOne'],
    ],
    caughtBy: {
      file: `${fuzz}/fuzz.test.ts`,
      test: 'rest > the saved corpus and its mutations violate no invariant',
    },
  },
  {
    name: 'a price between two ticks is truncated',
    guarantee: 'orders',
    file: `${exchange}/decimal.ts`,
    edits: [["if (fraction.length > this.scale || units % this.units !== 0n) return 'offStep';", '']],
    caughtBy: {
      file: `${fuzz}/fuzz.test.ts`,
      test: 'rest > the saved corpus and its mutations violate no invariant',
    },
  },
  {
    name: 'an out-of-range amount is accepted',
    guarantee: 'orders',
    file: `${exchange}/decimal.ts`,
    edits: [["steps > max ? 'outOfRange' : steps", 'steps']],
    caughtBy: { file: `${exchange}/decimal.test.ts`, test: 'parsing decimal strings > "21474836.48" is outOfRange' },
  },
  {
    name: 'an out-of-range amount with more digits than a double is accepted',
    guarantee: 'orders',
    file: `${exchange}/decimal.ts`,
    edits: [["steps > BigInt(max) ? 'outOfRange' : Number(steps)", 'Number(steps)']],
    caughtBy: { file: `${exchange}/decimal.test.ts`, test: 'is exact on both sides of the precision of a double' },
  },
  {
    name: 'an amount between two steps is accepted if it fits a double',
    guarantee: 'orders',
    file: `${exchange}/decimal.ts`,
    edits: [["if (units % this.unitsAsDouble !== 0) return 'offStep';", '']],
    caughtBy: { file: `${exchange}/decimal.test.ts`, test: 'is exact on both sides of the precision of a double' },
  },
  {
    name: 'the high bits of a client order ID are dropped',
    guarantee: 'orders',
    file: `${binary}/command-frame.ts`,
    edits: [['view.getUint32(at + ID + 4, true) > MAX_HIGH ? INVALID_CLIENT_ORDER_ID : 0', '0']],
    caughtBy: {
      file: `${fuzz}/fuzz.test.ts`,
      test: 'binary > the saved corpus and its mutations violate no invariant',
    },
  },
  {
    name: 'the display quantity of an iceberg order can exceed its total quantity',
    guarantee: 'orders',
    file: `${exchange}/placement.ts`,
    edits: [['(timeInForceOf(terms) !== 0 || displayQuantity > quantity)', 'timeInForceOf(terms) !== 0']],
    caughtBy: {
      file: `${api}/one-admission.test.ts`,
      test: 'every protocol gives the same result: an iceberg that displays too much',
    },
  },
  {
    name: 'the start of a frame is lost when the frame spans two reads',
    guarantee: 'orders',
    file: `${binary}/receive-buffer.ts`,
    edits: [['this.bytes.length === 0 ? chunk : this.joined(chunk)', 'chunk']],
    caughtBy: {
      file: `${fuzz}/fuzz.test.ts`,
      test: 'binary > the saved corpus and its mutations violate no invariant',
    },
  },
  {
    name: 'the account name in a handshake is parsed before it has fully arrived',
    guarantee: 'orders',
    file: `${binary}/hello.ts`,
    edits: [['if (bytes.length < HELLO_BYTES + length) return undefined;', '']],
    caughtBy: {
      file: `${fuzz}/fuzz.test.ts`,
      test: 'binary > the saved corpus and its mutations violate no invariant',
    },
  },
  {
    name: 'a rejection is sent before the results of earlier commands',
    guarantee: 'orders',
    file: `${binary}/response-queue.ts`,
    edits: [['oldest?.isCompleted;', 'oldest !== undefined;']],
    caughtBy: {
      file: `${fuzz}/fuzz.test.ts`,
      test: 'binary > the saved corpus and its mutations violate no invariant',
    },
  },
  {
    name: 'a result is returned with the request ID of another command',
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
      test: 'binary > the saved corpus and its mutations violate no invariant',
    },
  },
  {
    name: 'a pipelined amendment enlarges an iceberg order without limit',
    guarantee: 'orders',
    file: `${admission}/work-limits.ts`,
    edits: [['if (display === 0) return 0;', 'if (display >= 0) return 0;']],
    caughtBy: {
      file: `${admission}/work-limits.test.ts`,
      test: 'the portions of one iceberg > are limited in an amendment that is pipelined behind its order',
    },
  },
  {
    name: 'the order book accepts an unlimited number of iceberg portions',
    guarantee: 'orders',
    file: `${admission}/work-limits.ts`,
    edits: [[' && this.open.total + this.reserved + work <= this.limit.perBook', '']],
    caughtBy: {
      file: `${admission}/work-limits.test.ts`,
      test: 'the portions of all open icebergs > are limited per account and per book, including orders that are not applied yet',
    },
  },
  {
    name: 'the list of trades in a response is unbounded',
    guarantee: 'orders',
    file: `${exchange}/storage/fills.ts`,
    edits: [[' && this.trades.length < this.maxTrades', '']],
    caughtBy: {
      file: `${exchange}/large-commands.test.ts`,
      test: 'reaches the same state however many trades the outcome lists',
    },
  },
  {
    name: 'streams buffer every trade of a burst',
    guarantee: 'orders',
    file: `${streams}/hub.ts`,
    edits: [['<= MAX_BUFFERED_EVENTS) this.each(', '> 0) this.each(']],
    caughtBy: {
      file: `${streams}/bursts.test.ts`,
      test: 'disconnects only the readers of every trade when a group commit has more trades than the hub buffers',
    },
  },
];
