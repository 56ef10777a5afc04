import type { OrderBook } from '@sluice/api';
import { expect, test } from 'vitest';
import { backup, bookWith, effectiveWith } from './testing/plans.ts';

function demotedBook(phase: 'DeletingVolumes' | 'Recovering'): OrderBook {
  const source = { folder: 'ns/west/uid-west' };
  const transition = { type: 'Demotion', id: 'a', phase, replaces: 'uid-spot', timeline: 2, source } as const;
  const bootstrap = { recovery: { orderBookName: 'first', standby: false } };
  return { ...bookWith({ backup, bootstrap }), status: { sequence: '40', timeline: 2, transition } };
}

test('an order book whose volumes are being deleted has no position and no source', () => {
  const { book } = effectiveWith(demotedBook('DeletingVolumes'));
  expect(book.status?.sequence).toBeUndefined();
  expect(book.restoreFrom).toBeUndefined();
});

test('a demoted order book becomes a standby of its successor, and the written spec stays as it is', () => {
  const { book, written } = effectiveWith(demotedBook('Recovering'));
  expect(book.restoreFrom).toMatchObject({ orderBookName: 'west', uid: 'uid-west', standby: true });
  expect(book.spec.bootstrap).toEqual(written.spec.bootstrap);
  expect(written).toEqual(demotedBook('Recovering'));
});
