import { fenceKeys, leaderDirectives, parseFenceCheck, type StandbyReport, standbyKeys } from '@sluice/contract';
import { createLogger } from '@sluice/runtime/telemetry';
import { beforeEach, describe, expect, test } from 'vitest';
import { digest } from '../../log/snapshot.ts';
import { Leases } from '../../members/testing/leases.ts';
import { laterTimeline } from '../histories.ts';
import { claim } from '../ownership/record.ts';
import type { Keyring } from '../seal.ts';
import { BackupRig, HOUR_MS, keyring } from '../testing/backup-rig.ts';
import { Standby } from './standby.ts';
import { reportToLease } from './standby-lease.ts';

let rig: BackupRig;
beforeEach(async () => {
  rig = new BackupRig();
  rig.keys = keyring('first');
  await rig.start();
  await rig.order(2);
});

function startStandby(uid = 'a', keys?: Keyring) {
  const leases = new Leases();
  leases.make('spot-leader');
  const standby = {
    leases,
    /** The digest of the state with which it was promoted. */
    promoted: undefined as string | undefined,
    report: (): StandbyReport => JSON.parse(leases.annotation('spot-leader', standbyKeys.report) ?? '{}'),
    request(value = uid) {
      leases.annotate('spot-leader', standbyKeys.promote, value);
      leases.annotate('spot-leader', leaderDirectives.keyOf('isPromotionForced'), 'true');
    },
  };
  const report = reportToLease(leases.client, { namespace: 'ns', name: 'spot-leader' });
  const options = { clock: rig.clock, log: createLogger('test', 'silent'), archive: rig.archive(keys), report };
  void new Standby({ ...options, recoveryId: `${uid}-request`, ownFolder: `ns/spot/${uid}` })
    .untilPromoted()
    .then(({ exchange }) => {
      // Take back the skip of the sequence numbers and trade IDs, to compare the state with the primary's.
      const skipped = exchange.sequence - (exchange.lastRestore?.toSequence ?? exchange.sequence);
      exchange.sequence -= skipped;
      for (const market of exchange.markets.values()) market.tradeSequence -= skipped;
      exchange.lastRestore = undefined;
      exchange.tradeIdFloor = 0;
      standby.promoted = digest(exchange);
    });
  return standby;
}

/** It is longer than a promotion waits for the lease. */
const settle = () => rig.clock.advance(100_000);
const holder = async (archive = rig.archive()) => (await archive.fence.inspect()).holder;

function ignoreConditions(): void {
  rig.target.create = (name, content) => rig.target.write(name, content).then(() => true);
}

test('a standby that is refused by a store without conditional writes leaves nothing', async () => {
  ignoreConditions();
  const stored = () => [...rig.target.objects].filter(([name]) => !/head-|log-/.test(name));
  const before = stored();
  const standby = startStandby();
  await settle();
  expect(standby.report().problem?.code).toBe('SLUICE_BACKUP_NO_CONDITIONAL_WRITES');
  expect(stored()).toEqual(before);
  expect(parseFenceCheck(rig.book.annotations[fenceKeys.check])?.hasStandby).toBe(false);
});

describe('a standby', () => {
  test('reads each object once while it follows, and is promoted with every archived order', async () => {
    const standby = startStandby();
    const reads: string[] = [];
    rig.target.before = (operation, name) => operation === 'read' && /\/(log|snapshot)-/.test(name) && reads.push(name);
    const sequence = await rig.order(10);
    await settle();
    expect([standby.report().position?.sequence, standby.promoted]).toEqual([sequence, undefined]);
    await rig.order();
    standby.request();
    await settle();
    expect(standby.promoted).toBe(rig.newest);
    expect(reads).toEqual([...new Set(reads)]);
  });

  test('follows through merges, pruning, a key rotation and outages of the target and the API server', async () => {
    rig.retentionMs = 60_000;
    await rig.start();
    const standby = startStandby();
    await rig.order(70);
    rig.target.refuse();
    await rig.order(5);
    expect(standby.report().problem?.code).toBe('SLUICE_BACKUP_UNAVAILABLE');
    rig.target.heal();
    standby.leases.isUnavailable = true;
    rig.keys = keyring('second');
    await rig.order(70);
    standby.leases.isUnavailable = false;
    await settle();
    expect(standby.report().problem).toBeUndefined();
    standby.request();
    await settle();
    expect(standby.promoted).toBe(rig.newest);
  });

  test('ignores a request for another UID', async () => {
    startStandby('abc').request('ab');
    await settle();
    expect(await holder()).toBeUndefined();
  });

  test.for<[string, string, () => unknown]>([
    ['lacks the new key', 'SLUICE_BACKUP_SECRET', () => Object.assign(rig, { keys: keyring('second') })],
    ['finds a gap', 'SLUICE_BACKUP_GAP', () => rig.target.objects.delete(rig.segmentOf(3))],
    [
      'may not write',
      'SLUICE_BACKUP_UNAVAILABLE',
      () => rig.target.refuse((operation, name) => operation === 'write' && name.includes('ownership')),
    ],
    ['has no conditional writes', 'SLUICE_BACKUP_NO_CONDITIONAL_WRITES', ignoreConditions],
    [
      'follows a timeline without backups',
      'SLUICE_BACKUP_NONE',
      () => rig.target.write('ns/spot/uid-2/log', new Uint8Array(0)),
    ],
  ])('that %s reports it in advance, and does not fence the primary', async ([, code, breakIt]) => {
    await breakIt();
    await rig.clock.advance(30_000);
    const standby = startStandby('a', keyring('first'));
    await rig.clock.advance(30_000);
    expect(standby.report().problem?.code).toBe(code);
    standby.request();
    await settle();
    expect([standby.promoted, await holder()]).toEqual([undefined, undefined]);
  });

  test('finishes an interrupted promotion without a request', async () => {
    await rig.archive().fence.acquire('a-request');
    const restarted = startStandby();
    await settle();
    expect(restarted.promoted).toBe(rig.newest);
  });

  test('does not fence a timeline without a snapshot to finish an interrupted promotion', async () => {
    const recreated = rig.archive().other('ns/spot/recreated');
    await recreated.ownership.update((record) => claim(record, recreated.path, rig.archive().path));
    await rig.archive().fence.acquire('a-request');
    await recreated.fence.supersede();
    await rig.target.write('ns/spot/recreated-2/log', new Uint8Array(0));
    const standby = startStandby();
    await settle();
    expect(standby.report().problem?.code).toBe('SLUICE_BACKUP_NONE');
    expect(await holder(recreated.sibling('recreated-2'))).toBeUndefined();
  });

  test('loses to another that is promoted at the same time', async () => {
    const both = [startStandby('a'), startStandby('b')];
    await settle();
    // Hold both writes until each standby has seen that there is no fence.
    const held = Promise.withResolvers<void>();
    rig.target.before = (operation, name) => operation === 'write' && name.includes('ownership') && held.promise;
    for (const standby of both) standby.request();
    await rig.clock.advance(5_000);
    held.resolve();
    await settle();
    const outcomes = both.map(({ promoted, report }) => promoted ?? report().problem?.code);
    expect(outcomes.toSorted()).toEqual([rig.newest, 'SLUICE_BACKUP_FENCED'].toSorted());
  });
});

test('the backup pod changes nothing in a fenced history, and continues when the fence is removed', async () => {
  await rig.archive().fence.acquire('standby');
  const before = new Map(rig.target.objects);
  await rig.order(3);
  await rig.clock.advance(HOUR_MS);
  await rig.start();
  expect(rig.target.objects).toEqual(before);
  expect([rig.lease('state'), rig.book.annotations[fenceKeys.isPresent]]).toEqual(['SLUICE_BACKUP_FENCED', 'true']);
  rig.target.refuse();
  await rig.start();
  expect(rig.book.annotations[fenceKeys.isPresent]).toBe('true');
  rig.target.heal();
  const { fence } = rig.archive();
  await fence.inspect((await fence.inspect()).id);
  await settle();
  expect([rig.lease('state'), rig.book.annotations[fenceKeys.isPresent]]).toEqual(['ok', 'false']);
  expect(await rig.restored()).toBe(rig.newest);
});

test('timelines are compared as numbers, and only within one UID', () => {
  const uid = '0b1c6a52-7a3e-4a1d-9c57-123456789012';
  const histories = [uid, `${uid}-10`, `${uid}-9`, 'other-11'];
  expect(histories.map((id) => laterTimeline(id, histories))).toEqual([`${uid}-10`, undefined, `${uid}-10`, undefined]);
});
