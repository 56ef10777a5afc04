import type { Backup, BackupStatus, OrderBook } from '@sluice/api';
import { expect, test } from 'vitest';
import { type BackupReport, SNAPSHOT_ANNOTATION } from '../children/backup-report.ts';
import { plan } from './plan.ts';

const takenAt = '2026-12-24T09:00:00.000Z';
const snapshot = {
  name: 'snapshot-9',
  sequence: 9,
  takenAt,
  bytes: 512,
  verified: true,
  keyId: 'ab12',
  requests: ['mine'],
};
const completed = {
  phase: 'Completed',
  uid: 'book',
  snapshot: 'snapshot-9',
  sequence: '9',
  time: takenAt,
  sizeBytes: 512,
  verified: true,
  keyID: 'ab12',
} as const;

const bookWith = (status: object = {}, backup: object | null = { verify: true }) =>
  ({ metadata: { name: 'spot', uid: 'book' }, spec: { backup: backup ?? undefined }, status }) as OrderBook;

function seen(book: OrderBook | undefined, report: Partial<BackupReport>, status?: BackupStatus, annotations = {}) {
  const metadata = { name: 'nightly', uid: 'mine', annotations };
  const backup = { metadata, spec: { orderBookName: 'spot' }, status } as Backup;
  const result = plan({ backup, book, report: { uid: 'book', snapshots: [], ...report } as BackupReport }, 0);
  const [ready] = result.status?.conditions ?? [];
  return { ...result, summary: `${result.status?.phase} ${ready?.status} ${ready?.reason}` };
}

test('a request completes with the snapshot that lists it, and keeps its status after the book is deleted', () => {
  expect(seen(bookWith(), { snapshots: [{ ...snapshot, requests: ['other'] }] }).summary).toBe(
    'Pending False InProgress',
  );
  const { status, summary } = seen(bookWith(), { snapshots: [snapshot] });
  expect(summary).toBe('Completed True Completed');
  expect(status).toMatchObject(completed);
  expect(seen(undefined, {}, status).status).toEqual(status);
});

test('a record shows the snapshot that its annotation names, in the history that the pod reports', () => {
  const { status } = seen(bookWith(), { uid: 'book-2', snapshots: [{ ...snapshot, requests: [] }] }, undefined, {
    [SNAPSHOT_ANNOTATION]: 'snapshot-9',
  });
  expect(status).toMatchObject({ sequence: '9', uid: 'book-2' });
});

test.for([
  ['OrderBookNotFound', undefined, {}],
  ['BackupNotConfigured', bookWith({}, null), {}],
  ['OrderBookHibernated', bookWith({ conditions: [{ type: 'Hibernated', status: 'True' }] }), {}],
  ['BackupFails', bookWith(), { problem: { code: 'SLUICE_BACKUP_UNAVAILABLE', message: 'Timed out.' } }],
] as const)('a request that is blocked by %s warns once and keeps waiting', ([reason, book, report]) => {
  const { summary, events, status, requeueAfterMs } = seen(book, report);
  expect([summary, events.length, requeueAfterMs]).toEqual([`Pending False ${reason}`, 1, 15_000]);
  expect(seen(book, report, status).events).toEqual([]);
});

test('an on-demand Backup outlives the restorable range, and expires only when its snapshot is missing', () => {
  const book = bookWith({ backup: { uid: 'book', firstTime: '2026-12-24T10:00:00Z' } });
  expect(seen(book, { missingSnapshots: [] }, completed).summary).toBe('Completed True Completed');
  expect(seen(book, { missingSnapshots: ['snapshot-9'] }, completed).summary).toBe('Expired False Expired');
});

test('a scheduled snapshot expires when the restorable range of its history moves past it', () => {
  const from = (uid: string, firstTime: string) =>
    seen(bookWith({ backup: { uid, firstTime } }), {}, completed, { [SNAPSHOT_ANNOTATION]: 'snapshot-9' }).summary;
  expect(from('book', takenAt)).toBe('Completed True Completed');
  expect(from('book', '2026-12-24T10:00:00Z')).toBe('Expired False Expired');
  expect(from('book-2', '2026-12-24T10:00:00Z')).toBe('Completed True Completed');
});

test('a Backup records its target, and does not expire when the prefix changes', () => {
  const at = (prefix: string) => ({ target: { s3: { bucket: 'books', prefix, secretName: 'store' } } });
  const { status } = seen(bookWith({}, at('old')), { snapshots: [snapshot] });
  expect(status).toMatchObject(at('old'));
  expect(seen(bookWith({}, at('new')), { snapshots: [snapshot] }, status).status).toMatchObject(at('old'));
  const later = { backup: { uid: 'book', firstTime: '2026-12-25T09:00:00Z' } };
  const missing = { missingSnapshots: ['snapshot-9'] };
  expect(seen(bookWith(later, at('new')), missing, status).summary).toBe('Completed True Completed');
  expect(seen(bookWith(later, at('old')), missing, status).summary).toBe('Expired False Expired');
});
