import { expect, test } from 'vitest';
import { Exchange } from '../../../exchange/exchange.ts';
import { listing, place } from '../../../exchange/testing/command-flow.ts';
import { OrderRecord } from './ledger.ts';

const ledger = new OrderRecord('uid');
for (const id of [3, 4, 5])
  ledger.orders.push({ id, clientOrderId: `o${id}`, sentMs: id * 10, acknowledgedMs: id * 10 + 2 });

function bookWith(...clientOrderIds: string[]): Exchange {
  const exchange = new Exchange();
  for (const command of [...listing, ...clientOrderIds.map((clientOrderId) => place({ clientOrderId }))])
    exchange.apply(command, 1);
  return exchange;
}

test('the ledger accepts only the requested book', () => {
  const book = bookWith('o3', 'o4');
  for (const right of [{ toSequence: 4 }, { atLeast: 3 }, { toTimeMs: 41 }, { toTimeMs: 51 }])
    expect(ledger.findMismatch(right, book)).toBeUndefined();
  for (const wrong of [{ toSequence: 5 }, { atLeast: 5 }, { toTimeMs: 39 }, { toTimeMs: 52 }])
    expect(ledger.findMismatch(wrong, book)).toBeDefined();
  expect(ledger.findMismatch({ toSequence: 4 }, bookWith('o3', 'other'))).toBe('order 4 differs');
});
