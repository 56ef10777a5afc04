import { expect, test } from 'vitest';
import { Exchange } from '../../exchange/exchange.ts';
import { listing, place } from '../../exchange/testing/command-flow.ts';
import { encodeExchange } from '../snapshot.ts';
import { BookCopy } from './book-copy.ts';

function prepared() {
  const [copy, former] = [new BookCopy(), new Exchange()];
  for (const command of [...listing, place()]) former.apply(command, 1);
  former.listeners.push({});
  return { copy, former, state: copy.prepareImport(former) };
}

test('an imported book is reused once, without its earlier listeners', () => {
  const { copy, former, state } = prepared();
  copy.restore(Buffer.from(state));
  expect([copy.exchange === former, former.listeners]).toEqual([true, []]);
  former.apply(place(), 1);
  copy.restore(Buffer.from(state));
  expect(copy.exchange.orders.open).toBe(1);
});

test('any other snapshot is decoded', () => {
  const { copy } = prepared();
  copy.restore(Buffer.from(encodeExchange(new Exchange())));
  expect(copy.exchange.orders.open).toBe(0);
});
