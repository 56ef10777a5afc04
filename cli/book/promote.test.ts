import type { OrderBook } from '@sluice/api';
import { systemClock } from '@sluice/runtime/clock';
import { expect, test } from 'vitest';
import type { Session } from '../plugin/session.ts';
import { checkPromotion, promote, promotionProgress } from './promote.ts';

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

test('the promotion of a single member is complete only after its restart', () => {
  const single = (status: string) => {
    const book = bookWith({ members: [{ role: 'Leader' }], conditions: [{ type: 'Ready', status, message: '' }] });
    return promotionProgress({ ...book, spec: { ...book.spec, replicas: 1 } });
  };
  expect(single('False')).toHaveProperty('waiting');
  expect(single('True')).toHaveProperty('done');
});

test('a promotion after a refused one is a new request', async () => {
  const metadata = { name: 'spot', uid: 'u', annotations: { 'sluice.dev/promote': 'u' } };
  const refused = { ...reporting('Ready', 'False', 'PromotionRefused'), metadata };
  const states = [refused, reporting('Ready', 'False', 'Standby'), bookWith({ members: [{ role: 'Leader' }] })];
  const requests: unknown[] = [];
  const client = {
    get: async () => states[requests.length],
    mergePatch: async (_: unknown, __: unknown, patch: OrderBook) =>
      requests.push(patch.metadata.annotations?.['sluice.dev/promote']),
  };
  const session = { client, clock: systemClock, print: () => undefined } as unknown as Session;
  await promote(session, 'spot', { timeout: 0 });
  expect(requests).toEqual([null, 'u']);
});
