import type { Backup, OrderBook } from '@sluice/api';
import { expect, test } from 'vitest';
import { backup, bookWith } from '../../operator/controllers/order-book/testing/plans.ts';
import { backupProgress, planBackup } from './create.ts';

const book = bookWith({ backup });
const details = { message: 'Blocked.', lastTransitionTime: '2026-01-01T00:00:00Z' };
const { generation: observedGeneration = 0 } = book.metadata;
const hibernated: OrderBook = {
  ...book,
  status: { conditions: [{ ...details, type: 'Hibernated', status: 'True', reason: 'Requested', observedGeneration }] },
};
const blockedBy = (reason: string): Backup => ({
  ...planBackup(book, 'now', 0),
  status: { conditions: [{ ...details, type: 'Ready', status: 'False', reason }] },
});

test.each([
  ['OrderBookNotFound', undefined],
  ['BackupNotConfigured', bookWith({})],
  ['OrderBookHibernated', hibernated],
])('%s ends the wait only if it is true of the current order book', (reason, blocking) => {
  expect(backupProgress(blockedBy(reason), book)).toEqual({ waiting: expect.stringContaining('has not reported') });
  expect(() => backupProgress(blockedBy(reason), blocking)).toThrow(`did not complete (${reason})`);
});

test('an expired snapshot ends the wait', () => {
  expect(() => backupProgress(blockedBy('Expired'), book)).toThrow('did not complete (Expired)');
});
