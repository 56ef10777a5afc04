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
    name: 'an out-of-range amount is accepted',
    guarantee: 'orders',
    file: `${exchange}/decimal.ts`,
    edits: [["steps > max ? 'outOfRange' : steps", 'steps']],
    caughtBy: { file: `${exchange}/decimal.test.ts`, test: 'parsing decimal strings > "21474836.48" is outOfRange' },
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
