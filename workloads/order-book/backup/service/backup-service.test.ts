import { backupKeys } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { beforeEach, describe, expect, test } from 'vitest';
import { errors } from '../../errors.ts';
import { listing, place } from '../../exchange/testing/command-flow.ts';
import { Archive } from '../archive.ts';
import { BackupRig, FOLDER, HOUR_MS, keyring } from '../testing/backup-rig.ts';
import { SimulatedBook } from '../testing/simulated-book.ts';

let rig: BackupRig;
beforeEach(() => {
  rig = new BackupRig();
});

const never = (): Promise<never> => new Promise(() => undefined);

describe('health', () => {
  test('a target that never responds is reported with the true lag within 60 seconds', async () => {
    await rig.start();
    await rig.order(2);
    await rig.clock.advance(5_000);
    expect(rig.lease('state')).toBe('ok');
    rig.target.before = never;
    await rig.order(12);
    expect(rig.lease('state')).toBe('SLUICE_BACKUP_UNAVAILABLE');
    expect(rig.lease('sequence')).toBe('4');
    expect(await rig.metric('lag_commands')).toBe(12);
    expect(await rig.metric('lag_seconds')).toBeGreaterThanOrEqual(50);
  });

  test('the commands that are uploaded during the shutdown are reported', async () => {
    await rig.start();
    await rig.order(2);
    rig.book.append([place({ timeMs: rig.clock.now(), price: 100 })]);
    await rig.clock.advance(1);
    expect(rig.range.toSequence).toBeLessThan(rig.book.exchange.sequence);
    await rig.stop();
    expect(rig.range.toSequence).toBe(rig.book.exchange.sequence);
    expect(await rig.restored()).toBe(rig.newest);
  });

  test('credentials that are refused at startup are reported in the Lease, and backups start when they work', async () => {
    rig.target.refuse();
    await rig.start();
    expect(rig.lease('state')).toBe('SLUICE_BACKUP_UNAVAILABLE');
    rig.target.heal();
    await rig.order(4);
    expect([rig.lease('state'), rig.lease('verifyState')]).toEqual(['ok', 'ok']);
    expect(await rig.restored()).toBe(rig.newest);
  });

  test('a missing key at startup is reported in the Lease, and no backup is written', async () => {
    const keys = () => Promise.reject(new CodedError(errors.backupSecret, 'The key is missing.'));
    await rig.start(new Archive({ target: rig.target, folder: FOLDER, keys }));
    expect([rig.lease('state'), rig.lease('sentence')]).toEqual(['SLUICE_BACKUP_SECRET', 'The key is missing.']);
    expect(rig.target.names(FOLDER)).toEqual([]);
  });

  test('no backup is written before a member has been reached', async () => {
    rig.book.isReachable = false;
    await rig.start();
    await rig.clock.advance(45_000);
    expect(rig.lease('state')).toBe('SLUICE_BACKUP_NO_MEMBER');
    expect(rig.target.names(FOLDER)).toEqual([]);
  });

  test('the range stops growing while the members are unreachable, and a compacted log leaves a reported gap', async () => {
    await rig.start();
    const before = await rig.order(2);
    rig.book.isReachable = false;
    rig.book.disconnect();
    const cutMs = rig.clock.now();
    await rig.order(12);
    expect(rig.lease('state')).toBe('SLUICE_BACKUP_NO_MEMBER');
    expect(Date.parse(rig.range.toTime)).toBeLessThanOrEqual(cutMs);
    rig.book.compact();
    rig.book.isReachable = true;
    await rig.clock.advance(15_000);
    expect([rig.lease('state'), rig.lease('verifyState'), rig.range.gaps]).toEqual(['ok', 'SLUICE_BACKUP_GAP', 1]);
    expect(await rig.restored()).toBe(rig.newest);
    await expect(rig.restored({ toSequence: before + 1 })).rejects.toMatchObject({ code: 'SLUICE_BACKUP_GAP' });
  });

  test.for([
    ['a snapshot', 'write', '/snapshot-'],
    ['verification', 'read', '/snapshot-'],
    ['merging', 'read', '/log-'],
    ['pruning', 'remove', ''],
    ['a listing of the history', 'list', FOLDER],
  ] as const)('log shipping does not wait for %s', async ([, hanging, text]) => {
    await rig.start();
    let held = 0;
    rig.target.before = (operation, name) => operation === hanging && name.includes(text) && ++held && never();
    await rig.order(3);
    await rig.snapshot();
    const last = await rig.order(70);
    await rig.clock.advance(5_000);
    expect(held).toBeGreaterThan(0);
    expect(rig.lease('sequence')).toBe(String(last));
  });
});

describe('snapshots', () => {
  test('requests are fulfilled by one snapshot with every earlier command, also across a restart', async () => {
    await rig.start();
    rig.book.isReachable = false;
    rig.book.disconnect();
    const last = await rig.order();
    await rig.snapshot('a,b');
    expect(rig.records).toHaveLength(1);
    rig.book.isReachable = true;
    await rig.clock.advance(15_000);
    await rig.start();
    await rig.clock.advance(60_000);
    expect(rig.records).toMatchObject([{ requests: [] }, { sequence: last, verified: true, requests: ['a', 'b'] }]);
    const [, record] = rig.records;
    expect(rig.target.objects.get(FOLDER + record?.name)).toHaveLength(record?.bytes ?? -1);
    expect(rig.lease('backedUpAt')).toBe(record?.takenAt);
  });

  test('the Lease lists the ten newest snapshots', async () => {
    await rig.start();
    for (let index = 0; index < 12; index++) await rig.snapshot(`r${index}`);
    expect(rig.records.map(({ requests }) => requests.join())).toEqual(
      Array.from({ length: 10 }, (_, n) => `r${n + 2}`),
    );
  });

  test('a snapshot that restores is kept when an older log object is damaged', async () => {
    await rig.start();
    const last = await rig.order(3);
    rig.damage(rig.segmentOf(last - 1));
    await rig.snapshot();
    expect(rig.target.names('/snapshot-')).toHaveLength(2);
    expect(rig.records.at(-1)).toMatchObject({ sequence: last, verified: true });
    expect([rig.lease('state'), rig.lease('verifyState'), rig.range.gaps]).toEqual(['ok', 'SLUICE_BACKUP_DAMAGED', 1]);
    expect(await rig.restored()).toBe(rig.newest);
    await rig.order();
    await rig.snapshot();
    expect(rig.lease('verifyState')).toBe('ok');
  });

  test('an interrupted verification is resumed without another upload', async () => {
    await rig.start();
    await rig.order();
    rig.target.refuse((operation) => operation === 'read');
    await rig.snapshot('a');
    await rig.clock.advance(60_000);
    expect(rig.lease('state')).toBe('SLUICE_BACKUP_UNAVAILABLE');
    rig.target.heal();
    await rig.clock.advance(25_000);
    expect(rig.records.at(-1)).toMatchObject({ verified: true, requests: ['a'] });
    expect(rig.target.names('/snapshot-')).toHaveLength(2);
  });

  test.for(['deleted', 'damaged'])(
    'a %s log object is noticed, and a snapshot makes the newest state restorable',
    async (fault) => {
      await rig.start();
      const name = rig.segmentOf((await rig.order(4)) - 1);
      if (fault === 'deleted') rig.target.objects.delete(name);
      else rig.damage(name);
      await rig.clock.advance(310_000);
      expect(await rig.metric('gaps')).toBe(1);
      expect(await rig.restored()).toBe(rig.newest);
    },
  );
});

describe('keys', () => {
  test.for(['while running', 'with a restart'])(
    'after the key is replaced %s, the new key alone restores the book',
    async (when) => {
      rig.keys = keyring('old');
      await rig.start();
      const before = await rig.order(2);
      await rig.clock.advance(60_000);
      rig.keys = keyring('new');
      if (when === 'with a restart') await rig.start();
      else await rig.clock.advance(10_000);
      expect(rig.lease('keyId')).toBe(rig.keys.current?.id);
      expect(await rig.restored()).toBe(rig.newest);
      await rig.order(3);
      await rig.clock.advance(600_000);
      expect(await rig.restored()).toBe(rig.newest);
      expect([rig.lease('state'), rig.lease('verifyState')]).toEqual(['ok', 'ok']);
      expect(rig.records.map(({ keyId }) => keyId)).toEqual([keyring('old').current?.id, rig.keys.current?.id]);
      const early = { toSequence: before - 1 };
      await expect(rig.restored(early)).rejects.toMatchObject({
        code: 'SLUICE_BACKUP_SECRET',
        message: expect.stringContaining(`key ${keyring('old').current?.id}`),
      });
      expect(await rig.restored(early, keyring('new', 'old'))).toBe(rig.ledger.get(before - 1));
      expect(await rig.restored(early, keyring('old'))).toBe(rig.ledger.get(before - 1));
    },
  );

  test('encryption can be turned on and off, and older backups stay readable', async () => {
    await rig.start();
    const plain = (await rig.order(3)) - 1;
    const plainMs = rig.clock.now() - 7_000;
    rig.keys = keyring('key');
    await rig.start();
    const encrypted = (await rig.order(3)) - 1;
    await rig.start();
    await rig.clock.advance(600_000);
    expect([rig.lease('state'), rig.lease('verifyState'), rig.range.gaps]).toEqual(['ok', 'ok', 0]);
    expect(await rig.restored()).toBe(rig.newest);
    expect(await rig.restored({ toSequence: plain })).toBe(rig.ledger.get(plain));
    expect(await rig.restored({ toTimeMs: plainMs })).toBe(rig.ledger.get(plain));

    rig.keys = keyring(undefined, 'key');
    await rig.start();
    await rig.order(3);
    await rig.clock.advance(600_000);
    expect([rig.lease('state'), rig.lease('verifyState'), rig.lease('keyId')]).toEqual(['ok', 'ok', undefined]);
    expect(await rig.restored({}, keyring(undefined))).toBe(rig.newest);
    expect(await rig.restored({ toSequence: encrypted })).toBe(rig.ledger.get(encrypted));
    // Segments that were encrypted are still encrypted after merging.
    await expect(rig.restored({ toSequence: encrypted }, keyring(undefined))).rejects.toMatchObject({
      code: 'SLUICE_BACKUP_SECRET',
    });
  });

  test('unencrypted objects cannot replace encrypted ones, even across a restart of the pod', async () => {
    const other = new BackupRig();
    await other.start();
    await other.order(4, 99);
    await other.snapshot();
    await rig.start();
    await rig.order();
    rig.keys = keyring('key');
    await rig.start();
    const last = await rig.order(4);
    for (const name of rig.target.names('/snapshot-')) rig.target.objects.delete(name);
    for (const name of other.target.names()) {
      if (!name.includes('/head-')) rig.target.objects.set(name, other.target.objects.get(name) ?? new Uint8Array(0));
    }
    const refused = { code: 'SLUICE_BACKUP_DAMAGED', message: expect.stringContaining('is not encrypted') };
    await expect(rig.restored()).rejects.toMatchObject(refused);
    await expect(rig.restored({ toSequence: last - 1 })).rejects.toMatchObject(refused);
    await rig.start();
    expect(await rig.restored()).toBe(rig.newest);
    await expect(rig.restored({ toSequence: last - 1 })).rejects.toMatchObject(refused);
  });
});

describe('a book that was rolled back', () => {
  /**
   * Simulates a rollback by replacing the order book with one whose log has `orders` orders that were never backed up.
   */
  function rollBack(orders: number): void {
    const { book } = rig;
    rig.book = new SimulatedBook(rig.clock);
    rig.book.annotations = book.annotations;
    rig.book.append(listing);
    for (let index = 0; index < orders; index++) rig.book.append([place({ price: 7, timeMs: rig.clock.now() })]);
    book.disconnect();
  }

  test.for([
    { case: 'is behind the archive', orders: 1, restarts: false },
    { case: 'is behind the archive at startup', orders: 1, restarts: true },
    { case: 'has as many other commands', orders: 3, restarts: false },
    { case: 'has grown past the archive at startup', orders: 9, restarts: true },
  ])('is not appended to the history when it $case', async ({ orders, restarts }) => {
    await rig.start();
    await rig.order(3);
    const { newest } = rig;
    const rolledBackMs = rig.clock.now();
    if (restarts) await rig.stop();
    rollBack(orders);
    if (restarts) await rig.start();
    await rig.clock.advance(45_000);
    expect(rig.lease('state')).toBe('SLUICE_BACKUP_DIVERGED');
    // Backups stay stopped after a restart, even if the log entries that revealed the divergence have been compacted.
    await rig.order(9);
    rig.book.compact();
    await rig.start();
    await rig.snapshot();
    expect(rig.lease('state')).toBe('SLUICE_BACKUP_DIVERGED');
    expect(await rig.restored()).toBe(newest);
    await expect(rig.restored({ toTimeMs: rolledBackMs + 5_000 })).rejects.toMatchObject({
      code: 'SLUICE_BACKUP_NONE',
    });
  });

  test('is not confused with a log that was compacted at the end of the archive', async () => {
    await rig.start();
    await rig.order(3);
    await rig.stop();
    rig.book.compact();
    await rig.order(2);
    await rig.start();
    await rig.clock.advance(60_000);
    expect([rig.lease('state'), rig.range.gaps, rig.records.length]).toEqual(['ok', 0, 1]);
    expect(await rig.restored()).toBe(rig.newest);
  });
});

describe('housekeeping', () => {
  test('segments are merged and pruned, and the whole recovery window stays restorable', async () => {
    rig.retentionMs = HOUR_MS;
    await rig.start();
    for (let index = 0; index < 38; index++) {
      await rig.order(6);
      await rig.clock.advance(270_000);
    }
    await rig.clock.advance(600_000);
    expect(rig.target.names('/snapshot-')).toHaveLength(2);
    expect(rig.target.names('/log-').length).toBeLessThanOrEqual(4);
    const { fromSequence, fromTime, toSequence, gaps } = rig.range;
    expect([toSequence, gaps]).toEqual([rig.book.exchange.sequence, 0]);
    expect(Date.parse(fromTime)).toBeLessThanOrEqual(rig.clock.now() - HOUR_MS);
    for (let sequence = fromSequence; sequence <= toSequence; sequence += 7) {
      expect(await rig.restored({ toSequence: sequence })).toBe(rig.ledger.get(sequence));
    }
  });

  test('backups continue when the target refuses deletions, which are caught up later', async () => {
    rig.target.refuse((operation) => operation === 'remove');
    await rig.start();
    await rig.order(130);
    await rig.snapshot();
    expect([rig.lease('state'), rig.lease('verifyState')]).toEqual(['ok', 'ok']);
    expect(await rig.metric('failures_total{code="SLUICE_BACKUP_UNAVAILABLE"}')).toBeGreaterThan(0);
    expect(await rig.restored()).toBe(rig.newest);
    rig.target.heal();
    await rig.start();
    await rig.clock.advance(310_000);
    // Expect one log segment from before the first snapshot, and one from after it.
    expect(rig.target.names('/log-')).toHaveLength(2);
  });

  test('the parts of a merged segment are kept if it cannot be read back', async () => {
    await rig.start();
    const last = await rig.order(4);
    rig.target.before = (operation, name) => {
      if (operation === 'read' && name.endsWith(`3-${String(last).padStart(16, '0')}`)) rig.damage(name);
    };
    await rig.clock.advance(900_000);
    expect(await rig.restored({ toSequence: last - 1 }).catch(String)).toBe(rig.ledger.get(last - 1));
  });
});

test('a new history does not inherit the report of the previous one', async () => {
  await rig.start();
  await rig.snapshot('a');
  delete rig.book.annotations[backupKeys.requests];
  await rig.start(new Archive({ target: rig.target, folder: 'ns/spot/uid-1-2/', keys: async () => rig.keys }));
  expect(rig.records).toMatchObject([{ requests: [] }]);
});
