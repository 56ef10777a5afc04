import assert from 'node:assert/strict';
import { it } from 'vitest';
import type { Command } from '../exchange/command.ts';
import { Exchange } from '../exchange/exchange.ts';
import { NO_ORDER, RESULT_BYTES, RecordKind, STATUSES } from '../exchange/record.ts';
import { listing, place } from '../exchange/testing/command-flow.ts';
import { type RecordFields, recordBytes } from '../exchange/testing/record-bytes.ts';
import { REJECTIONS } from '../rejections.ts';
import { decodeExchange, encodeExchange } from './snapshot.ts';

const cancel = (account: number, id: number): RecordFields => {
  return { kind: RecordKind.cancelByClientId, account, id, price: 0, quantity: 0 };
};

it('each record gets the result of its own order', checkAnswers);
it('records after a snapshot find the accounts and orders that earlier records created', checkNumbersInSnapshot);
it('closed orders are evicted in the order in which they closed', checkForgetting);
it('a text client order ID can be reused once its order is evicted', checkForgottenText);
it('a repeated record gets its result from the original order', checkRepeats);
it('the slot of an evicted order is reused', checkRecordsUsedAgain);
it('an order that outlives thousands of others is found', checkLongLife);
it('client order ID 0 matches no order, regardless of the hint', checkIdZero);

function checkAnswers(): void {
  const exchange = started([]);
  same(
    answers(exchange, [
      { id: 7 },
      { account: 2, terms: { side: 1 }, price: 99, quantity: 7 },
      { id: 7 },
      { id: 7, price: 101 },
      { kind: RecordKind.replace, account: 2, id: 6, price: 98, quantity: 8 },
      cancel(1, 7),
      { kind: RecordKind.cancel, id: 6, price: 0, quantity: 0 },
      { kind: RecordKind.cancel, account: 2, id: 6, price: 0, quantity: 0 },
      { account: 3 },
      { price: 0 },
      { quantity: 0 },
    ]),
    [
      'done open 0/5@100',
      'done open 5/7@99',
      'done filled 5/5@100',
      'duplicateClientOrderId filled 5/5@100',
      'done open 5/8@98',
      'orderClosed filled 5/5@100',
      'orderNotFound',
      'done cancelled 5/8@98',
      'unknownAccount',
      'invalidRecord',
      'invalidRecord',
    ],
  );
}

/** Checks that records applied after a snapshot find the accounts and orders that were created before it. */
function checkNumbersInSnapshot(): void {
  const exchange = started([]);
  answers(exchange, [{ id: 2 ** 40 }, { account: 2, id: 5, price: 90 }]);
  const restored = decodeExchange(encodeExchange(exchange));
  same(answers(restored, [cancel(2, 2 ** 40), cancel(1, 2 ** 40), cancel(2, 5)]), [
    'orderNotFound',
    'done cancelled 0/5@100',
    'done cancelled 0/5@90',
  ]);
}

/** Checks that a text client order ID can be reused after its order is evicted. */
function checkForgottenText(): void {
  const exchange = started([{ kind: 'limits', maxOrdersPerAccount: 9, closedOrdersKept: 0 }]);
  const first = exchange.apply(place({ clientOrderId: 'mine' }), 1);
  exchange.apply({ kind: 'cancel', timeMs: 1_000, account: 'a', orderId: exchange.sequence }, 1);
  // This order takes over the slot and leaves the old text in it, so a stale index entry would match again.
  exchange.apply(place({ clientOrderId: '7' }), 1);
  const second = exchange.apply(place({ clientOrderId: 'mine', price: 99 }), 1);
  same(
    [first, second].map(({ kind }) => kind),
    ['order', 'order'],
  );
}

/** Checks that each record in a batch looks up its order in the current state, not in the state before the batch. */
function checkRecordsUsedAgain(): void {
  const exchange = started([{ kind: 'limits', maxOrdersPerAccount: 9, closedOrdersKept: 0 }]);
  answers(exchange, [{ id: 7 }]);
  // The new order reuses the slot of the evicted one.
  same(answers(exchange, [cancel(1, 7), { id: 8 }, cancel(1, 7), { id: 7 }, cancel(1, 7), cancel(1, 8)]), [
    'done cancelled 0/5@100',
    'done open 0/5@100',
    'orderNotFound',
    'done open 0/5@100',
    'done cancelled 0/5@100',
    'done cancelled 0/5@100',
  ]);
}

/** Checks that a retry of an amended order is compared with the terms that the order was originally placed with. */
function checkRepeats(): void {
  const exchange = started([]);
  const change: RecordFields = { kind: RecordKind.replaceByClientId, id: 9, price: 91, quantity: 4 };
  same(answers(exchange, [{ id: 9, price: 90 }, change, { id: 9, price: 90 }, { id: 9, price: 91, quantity: 4 }]), [
    'done open 0/5@90',
    'done open 0/4@91',
    'done open 0/4@91',
    'duplicateClientOrderId open 0/4@91',
  ]);
}

/** Checks that an old order can be found by ID after many other commands, and that an evicted order cannot. */
function checkLongLife(): void {
  const exchange = started([{ kind: 'limits', maxOrdersPerAccount: 9_000, closedOrdersKept: 0 }]);
  const oldest = exchange.sequence + 1;
  answers(exchange, [{ price: 50 }, { price: 51 }]);
  const cancelled = { kind: RecordKind.cancel, price: 0, quantity: 0 };
  for (let round = 0; round < 10; round++) {
    const ids = Array.from({ length: 1_000 }, (_, index) => 1 + index);
    answers(
      exchange,
      ids.flatMap((id) => [{ id }, cancel(1, id)]),
    );
  }
  const gone = exchange.sequence - 1;
  same([String(exchange.orders.get(gone)?.id)], ['undefined']);
  same(
    answers(exchange, [
      { ...cancelled, id: oldest },
      { ...cancelled, id: gone },
      { ...cancelled, id: oldest },
    ]),
    ['done cancelled 0/5@50', 'orderNotFound', 'orderNotFound'],
  );
}

/**
 * Checks that, among many orders, the closed ones are evicted along with their IDs and every open one is still found.
 */
function checkForgetting(): void {
  const exchange = started([{ kind: 'limits', maxOrdersPerAccount: 9_000, closedOrdersKept: 10 }]);
  const ids = Array.from({ length: 1_500 }, (_, index) => 16 * (index + 1));
  answers(
    exchange,
    ids.map((id) => ({ id })),
  );
  const [gone, left] = [ids.filter((_, index) => index % 3 === 0), ids.filter((_, index) => index % 3 !== 0)];
  answers(
    exchange,
    gone.map((id) => cancel(1, id)),
  );
  // Ten closed orders are retained. The client order IDs of the others can be reused.
  same(answers(exchange, [{ id: gone[0] ?? 0 }]), ['done open 0/5@100']);
  same(
    answers(
      exchange,
      left.map((id) => cancel(1, id)),
    ),
    left.map(() => 'done cancelled 0/5@100'),
  );
  same([String(exchange.orders.open), String(exchange.orders.closedCount)], ['1', '10']);
}

/**
 * A slot hint is computed before the earlier records of its batch are applied, so an order without a client order ID
 * may have taken that slot in the meantime.
 */
function checkIdZero(): void {
  const exchange = started([]);
  answers(exchange, [{ id: 0 }]);
  const { accounts, clientIds, table } = exchange.orders;
  const hint = table.find(exchange.sequence);
  assert.notEqual(hint, 0);
  assert.equal(clientIds.findNumber(accounts.find('a'), 0, 0, hint), 0);
}

function started(commands: readonly Command[]): Exchange {
  const exchange = new Exchange();
  const numbers = ['a', 'b'].map((account): Command => ({ kind: 'account', account }));
  for (const command of [...listing, ...numbers, ...commands]) exchange.apply(command, 1);
  return exchange;
}

function answers(exchange: Exchange, rows: readonly RecordFields[]): string[] {
  const results = exchange.applyRecords(recordBytes(rows), 1);
  const view = new DataView(results.buffer, results.byteOffset, results.length);
  return rows.map((_, index) => {
    const at = index * RESULT_BYTES;
    const rejection = REJECTIONS[view.getUint8(at + 1)] ?? 'done';
    if (view.getUint8(at) === NO_ORDER) return rejection;
    const [price, quantity, filled] = [16, 20, 24].map((field) => view.getUint32(at + field, true));
    return `${rejection} ${STATUSES[view.getUint8(at)]} ${filled}/${quantity}@${price}`;
  });
}

function same(actual: readonly string[], expected: readonly string[]): void {
  const [left, right] = [actual.join('\n'), expected.join('\n')];
  assert.equal(left, right, `records\n  expected\n${right}\n  got\n${left}`);
}
