import type { Backup, OrderBook } from '@sluice/api';
import { backupKeys, fenceKeys, transitionKeys } from '@sluice/contract';
import { expect, test } from 'vitest';
import type { Observed } from '../observed.ts';
import { backup, bookWith, claimOf, effectiveWith, leaseWith } from '../testing/plans.ts';
import type { Transition } from '../transition/transition.ts';
import { encodeTransition } from '../transition/transition.ts';
import { restoreCheckOf } from '../transition/trial-restore.ts';
import { advanceTransition } from './advance-transition.ts';

const NOW_MS = Date.UTC(2026, 0, 2, 3, 4, 5);
const ID = '20260102-030405';
const time = '2026-01-02T03:00:00Z';
const restore = (request: object) => ({
  [transitionKeys.restore]: JSON.stringify({ replaces: 'uid-spot', ...request }),
});
const checked = (result: object, folder = 'ns/spot/uid-spot') => {
  const { id } = restoreCheckOf(bookWith({}), { id: ID, source: { folder } } as Transition) ?? {};
  return { [transitionKeys.checked]: JSON.stringify({ id, isFinal: true, ...result }) };
};
const result = { restored: { uid: 'uid-spot', sequence: 20, time } };
const restored = checked(result);
const fenceCheck = (more: object) => ({
  [fenceKeys.check]: JSON.stringify({ folders: [], unfenced: [], requests: [], ...more }),
});
const healthy = { failedCheck: () => undefined, isRecovering: true, loss: undefined };
const paused = (...sequences: number[]) =>
  sequences.map((sequence, ordinal) => leaseWith({ [transitionKeys.paused]: `${ID}/${sequence}` }, `spot-${ordinal}`));

/** Returns a function that observes the book, computes one step and stores its result. */
function operate(annotations: Record<string, string>, status: OrderBook['status'] = { sequence: '40' }) {
  const base = bookWith({ backup, replicas: 3 });
  let book: OrderBook = { ...base, metadata: { ...base.metadata, annotations }, status };
  return (more: Partial<Observed> = {}, report: Record<string, string> = {}, resources: Backup[] = []) => {
    const observed = effectiveWith(book, more);
    const lease = Object.keys(report).length === 0 ? undefined : leaseWith(report);
    const step = advanceTransition({ ...observed, backup: { ...observed.backup, lease, resources } }, healthy, NOW_MS);
    const next = encodeTransition(step.next);
    book = { ...book, status: { ...status, ...(next && { transition: next }) } };
    return { ...step, next };
  };
}

test('a restore deletes volumes only after the trial, the pause, a Backup of the last command and the closing', () => {
  const step = operate(restore({ toTime: time }));
  const safety = (sequence: string) => [
    {
      metadata: { name: `spot-before-restore-${ID}` },
      status: { phase: 'Completed', uid: 'uid-spot', sequence },
    } as Backup,
  ];
  const members = paused(41, 42, 41);
  expect(step().next).toMatchObject({ phase: 'Checking', timeline: 2 });
  expect(step({ members }, {}, safety('42')).next?.phase).toBe('Checking');
  expect(step({ members: paused(41, 42) }, restored, safety('42')).condition?.message).toContain('spot-2 to stop');
  expect(step({ members }, restored, safety('41'))).toMatchObject({ next: { phase: 'Pausing' }, needsSnapshot: true });
  expect(step({ members }, restored, safety('42')).next).toMatchObject({ phase: 'Pausing', closing: true });
  expect(step({ members }, fenceCheck({ writer: { isSuperseded: false } })).next?.phase).toBe('Pausing');
  expect(step({ members }, fenceCheck({ writer: { isSuperseded: true } })).next).toMatchObject({
    phase: 'DeletingVolumes',
    source: { folder: 'ns/spot/uid-spot', toSequence: '20' },
  });
  expect(step({ claims: [claimOf(0)] }).next?.phase).toBe('DeletingVolumes');
  expect(step().next?.phase).toBe('Recovering');
});

test.each([
  { claimName: 'data-spot-0', reason: 'InvalidRequest' },
  // A scale-in leaves this claim behind, and a restore deletes it too.
  { claimName: 'data-spot-4', reason: 'InvalidRequest' },
  { claimName: 'data-spot-backups', reason: 'Checking' },
])('a restore from backups on the claim $claimName reports $reason', ({ claimName, reason }) => {
  const base = bookWith({ backup: { ...backup, target: { volume: { claimName } } }, replicas: 3 });
  const metadata = { ...base.metadata, annotations: restore({ toSequence: '20' }) };
  const step = advanceTransition(effectiveWith({ ...base, metadata, status: { sequence: '40' } }), healthy, NOW_MS);
  expect(step.condition?.reason).toBe(reason);
  expect(step.next?.step).toBe(reason === 'Checking' ? 'Checking' : undefined);
});

test('a restore whose trial fails never pauses the members', () => {
  const step = operate(restore({ toSequence: '99' }));
  step();
  expect(step({}, checked({ problem: { code: 'SLUICE_BACKUP_NONE', message: 'No such command.' } }))).toMatchObject({
    next: { phase: 'Checking' },
    condition: { reason: 'RestoreRefused', message: expect.stringContaining('No such command.') },
  });
});

test('a restore deletes no volume until a check reports that the history is closed', () => {
  const source = { folder: 'ns/spot/uid-spot', toSequence: '20' };
  const transition = {
    type: 'Restore',
    id: ID,
    phase: 'Pausing',
    closing: true,
    replaces: 'uid-spot',
    timeline: 2,
    source,
  } as const;
  expect(operate({}, { transition })({}, fenceCheck({})).next?.phase).toBe('Pausing');
});

test.for([
  [{}, 'RestoreRefused'],
  [{ force: true }, 'Pausing'],
] as const)('restore to a point before balances were enabled, with %j: %s', ([confirmation, reason]) => {
  const step = operate(restore({ toSequence: '20', ...confirmation }));
  step();
  expect(step({}, checked({ ...result, canceledOrders: 3, warnings: ['Canceled.'] }))).toMatchObject({
    next: { warnings: ['Canceled.'] },
    condition: { reason },
  });
});

test('a request that is applied again after its restore has no effect', () => {
  const step = operate(restore({ toSequence: '20' }), { sequence: '50', timeline: 2 });
  expect(step()).toEqual({ next: undefined, condition: undefined });
});

test.for<[string, Record<string, string>]>([
  ['InvalidRequest', { [transitionKeys.restore]: 'yesterday' }],
  ['InvalidRequest', restore({})],
  ['InvalidRequest', restore({ toSequence: '20', toTime: time })],
  ['InvalidRequest', restore({ toSequence: '20', totime: time })],
  ['InvalidRequest', restore({ toTime: '2026-01-02 03:00' })],
  ['InvalidRequest', restore({ toSequence: '20', uid: '../other' })],
  ['InvalidRequest', { ...restore({ toSequence: '20' }), [transitionKeys.demote]: 'uid-spot' }],
  ['RequestIgnored', restore({ toSequence: '20', replaces: 'copied' })],
  ['RequestIgnored', { [transitionKeys.demote]: 'true' }],
])('%s: %j', ([reason, annotations]) => {
  expect(operate(annotations)()).toMatchObject({ next: undefined, condition: { reason } });
});

test.for([
  ['has found no standby', fenceCheck({ writer: { isFollowed: false } }), 'DemotionRefused'],
  ['has found a standby', fenceCheck({ writer: { isFollowed: true } }), 'Pausing'],
  ['has found a fence', { ...fenceCheck({ writer: { isFollowed: false } }), [fenceKeys.isPresent]: 'true' }, 'Pausing'],
  ['has not looked for a standby', fenceCheck({}), 'Pausing'],
] as const)('a demotion whose backup pod %s', ([, report, reason]) => {
  expect(operate({ [transitionKeys.demote]: 'uid-spot' })({}, report).condition?.reason).toBe(reason);
});

test.for([
  [42, 'DeletingVolumes'],
  [41, 'PromotedEarly'],
] as const)('a demoted book at command 42 whose standby is promoted at %i: %s', ([sequence, reason]) => {
  const step = operate({ [transitionKeys.demote]: 'uid-spot' });
  const members = paused(42, 42, 42);
  const archived = (toSequence: number) => ({
    [backupKeys.state]: 'ok',
    [backupKeys.uid]: 'uid-spot',
    [backupKeys.range]: JSON.stringify({ fromSequence: 1, toSequence, fromTime: time, toTime: time, gaps: 0 }),
  });
  expect(step().next?.phase).toBe('Pausing');
  expect(step({ members }, archived(41)).next?.phase).toBe('Pausing');
  expect(step({ members }, archived(42)).next?.phase).toBe('Demoted');
  const successor = { folder: 'ns/spot/uid-west', sequence };
  const promoted = fenceCheck({ successor });
  expect(step({ members }, promoted).next?.phase).toBe('Demoted');
  expect(step({ members }, { ...promoted, ...checked(result, successor.folder) }).condition?.reason).toBe(reason);
});
