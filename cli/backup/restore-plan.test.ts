import type { Backup, BackupStatus, OrderBook, OrderBookSpec } from '@sluice/api';
import { expect, test } from 'vitest';
import { backup, bookWith } from '../../operator/controllers/order-book/testing/plans.ts';
import { publishTo } from '../../operator/controllers/order-book/testing/world.ts';
import { planBackup } from './create.ts';
import { planRestoreInPlace } from './restore-in-place.ts';
import { planRestore, type RecoveryTarget } from './restore-plan.ts';

const times = { firstTime: '2026-01-01T10:00:00Z', lastTime: '2026-01-01T11:00:00Z' };
const range = { ...times, uid: 'current', firstSequence: '5', lastSequence: '40', gaps: 0 };
const source = (spec: Partial<OrderBookSpec> = {}): OrderBook => ({
  ...bookWith({ backup, ...spec }),
  status: { backup: range },
});
const snapshot = (status: BackupStatus, book = 'spot'): Backup => ({
  ...planBackup(bookWith({ backup }, book), 'now', 0),
  status,
});

test('the new book gets the size to which the volumes of the source were expanded', () => {
  const expanded = { ...source(), status: { backup: range, volumeSize: '2Ti' } };
  expect(planRestore(expanded, 'copy', {}).book.spec.storage.size).toBe('2Ti');
});

test.each<[RecoveryTarget, object]>([
  [{}, {}],
  [{ toSequence: '40' }, { toSequence: '40' }],
  [{ toTime: '2026-01-01T12:30:00+02:00' }, { toTime: '2026-01-01T12:30:00+02:00' }],
  [{ backup: snapshot({ phase: 'Completed', uid: 'earlier', sequence: '90' }) }, { uid: 'earlier', toSequence: '90' }],
])('selects the history and the target, and replaces an earlier bootstrap: %#', (target, expected) => {
  const restored = source({ bootstrap: { recovery: { orderBookName: 'origin', toSequence: '1' } } });
  const recovery = { orderBookName: 'spot', uid: 'current', ...expected };
  expect(planRestore(restored, 'copy', target).book.spec).toEqual({ ...restored.spec, bootstrap: { recovery } });
});

test.each<[string, RecoveryTarget]>([
  ['range from 5 to 40', { toSequence: '41' }],
  ['range from 5 to 40', { toSequence: '4' }],
  ['whole number', { toSequence: '1e1' }],
  ['currently range from 2026', { toTime: '2026-01-01T11:00:01Z' }],
  ['with a time zone', { toTime: '2026-01-01T10:30:00' }],
  ['is Expired', { backup: snapshot({ phase: 'Expired', uid: 'current', sequence: '1' }) }],
  ['belongs to other', { backup: snapshot({ phase: 'Completed' }, 'other') }],
])('refuses a target: %s', (message, target) => {
  expect(() => planRestore(source(), 'copy', target)).toThrow(message);
});

test('refuses to restore in place or without backups', () => {
  expect(() => planRestore(source(), 'spot', {})).toThrow('in place');
  expect(() => planRestore(bookWith({}), 'copy', {})).toThrow('spec.backup is not set');
  expect(() => planRestore(bookWith({ backup }), 'copy', {})).toThrow('not reported a completed backup');
});

test("does not share the source's stream, address or backup volume", () => {
  const onVolume = { ...backup, target: { volume: { claimName: 'backups' } } };
  const { book, warnings } = planRestore(
    source({
      publish: publishTo('trades'),
      service: {},
      backup: onVolume,
      expose: { host: 'spot.example', path: '/' },
    }),
    'copy',
    {},
  );
  expect([book.spec.publish, book.spec.service, book.spec.backup]).toEqual([undefined, undefined, undefined]);
  expect(book.spec.expose).toBeUndefined();
  expect(warnings).toHaveLength(4);
});

test('Rehearse a restore to a new book that has spec.tls', () => {
  const tls = { secretName: 'spot-tls' };
  const { book, warnings } = planRestore(source({ tls }), 'copy', {});
  expect(book.spec.tls).toEqual(tls);
  expect(warnings).toEqual([expect.stringMatching(/Secret spot-tls may lack .* copy\.ns\.svc/)]);
});

test('warns if the source hibernated before its last commands were archived', () => {
  const book = source();
  const behind = {
    type: 'BackedUp',
    status: 'False',
    reason: 'ArchiveBehind',
    message: '',
    observedGeneration: 1,
  } as const;
  const status = { ...book.status, conditions: [{ ...behind, lastTransitionTime: times.lastTime }] };
  expect(planRestore({ ...book, status }, 'copy', {}).warnings).toEqual([
    'archiving has stopped (ArchiveBehind). Commands after 2026-01-01T11:00:00Z may be missing.',
  ]);
});

test('a Backup from before a change of the prefix is restored from its own target', () => {
  const place = { target: { s3: { ...backup.target.s3, prefix: 'old' } }, encryption: { secretName: 'old-key' } };
  const earlier = snapshot({ phase: 'Completed', uid: 'current', sequence: '9', ...place });
  for (const book of [source(), bookWith({})])
    expect(planRestore(book, 'copy', { backup: earlier }).book.spec.bootstrap?.recovery).toMatchObject(place);
});

test('a restore in place names the history that it replaces, and needs a target', () => {
  const earlier = snapshot({ phase: 'Completed', uid: 'earlier', sequence: '90' });
  expect(planRestoreInPlace(source(), { backup: earlier })).toEqual({
    replaces: 'uid-spot',
    uid: 'earlier',
    toSequence: '90',
  });
  expect(() => planRestoreInPlace(source(), {})).toThrow('--in-place needs');
  expect(() => planRestoreInPlace(source(), { toSequence: '41' })).toThrow('range from 5 to 40');
});

test('after a failed restore in place, the command repeats the remedy in the status', () => {
  const transition = { type: 'Restore', id: 'a', phase: 'Recovering', replaces: 'uid-spot', timeline: 2 } as const;
  const state = {
    type: 'Transitioning',
    status: 'True',
    reason: 'Recovering',
    message: 'Set the annotation.',
  } as const;
  const conditions = [{ ...state, observedGeneration: 1, lastTransitionTime: times.lastTime }];
  const book: OrderBook = { ...source(), status: { transition, conditions, recovery: { phase: 'Failed' } } };
  expect(() => planRestoreInPlace(book, { toSequence: '9' })).toThrow('Set the annotation.');
});

test('The first restore did not go back far enough', () => {
  const restoredInPlace = { ...source(), status: { backup: range, timeline: 2 } };
  const promoted = source({ bootstrap: { recovery: { orderBookName: 'spot', standby: true } } });
  for (const target of [{ toSequence: '4' }, { toTime: '2026-01-01T09:00:00Z' }]) {
    expect(planRestoreInPlace(restoredInPlace, target)).toEqual({ replaces: 'uid-spot-2', ...target });
    expect(planRestoreInPlace(promoted, target)).toEqual({ replaces: 'uid-spot', ...target });
    expect(planRestore(restoredInPlace, 'copy', target).book.spec.bootstrap?.recovery).toMatchObject(target);
    expect(() => planRestoreInPlace(source(), target)).toThrow('currently range from');
  }
  expect(() => planRestoreInPlace(restoredInPlace, { toSequence: '41' })).toThrow('range from 5 to 40');
});

test.each([
  { azure: { storageAccount: 'shop', container: 'books', prefix: 'shop', secretName: 'store' } },
  { gcs: { bucket: 'books', prefix: 'shop', secretName: 'store' } },
])('copies the target %j, and distinguishes it from an S3 bucket with the same name', (target) => {
  const inS3 = snapshot({ phase: 'Completed', uid: 'current', sequence: '7', target: backup.target });
  const { spec } = planRestore(source({ backup: { ...backup, target } }), 'copy', { backup: inS3 }).book;
  expect([spec.backup?.target, spec.bootstrap?.recovery.target]).toEqual([target, backup.target]);
});
