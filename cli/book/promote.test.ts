import type { OrderBook } from '@sluice/api';
import { expect, test } from 'vitest';
import { checkPromotion, promotionProgress } from './promote.ts';

const bookWith = (status: object, standby = true) =>
  ({
    kind: 'OrderBook',
    metadata: { name: 'spot' },
    spec: { bootstrap: { recovery: { standby } } },
    status,
  }) as OrderBook;
const reporting = (type: string, status: string, reason: string) =>
  bookWith({ conditions: [{ type, status, reason, message: 'Details.' }] });

test('only a working standby is promoted, even if its primary stopped long ago', () => {
  expect(() => checkPromotion(bookWith({}, false))).toThrow('is not a standby');
  expect(() => checkPromotion(reporting('Ready', 'False', 'StandbyFails'))).toThrow('Details.');
  expect(() => checkPromotion(reporting('Stalled', 'True', 'AlreadyPromoted'))).toThrow('AlreadyPromoted');
  expect(() => checkPromotion(reporting('Ready', 'False', 'StandbyStale'))).not.toThrow();
});

test('a standby that its primary has not acknowledged is promoted only with --force', () => {
  const book = reporting('Ready', 'False', 'StandbyUnconfirmed');
  expect(() => checkPromotion(book)).toThrow('Details.');
  expect(() => checkPromotion(book, true)).not.toThrow();
});

test('a promotion is complete when a member leads', () => {
  expect(promotionProgress(bookWith({ members: [{ role: 'Starting' }] }))).toHaveProperty('waiting');
  expect(promotionProgress(bookWith({ members: [{ role: 'Leader' }, { role: 'Starting' }] }))).toHaveProperty('done');
});
