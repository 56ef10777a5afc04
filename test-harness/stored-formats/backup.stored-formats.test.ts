import { join } from 'node:path';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { describe, expect, test } from 'vitest';
import { Archive } from '../../workloads/order-book/backup/archive.ts';
import { Archiver } from '../../workloads/order-book/backup/archiver.ts';
import { FolderTarget } from '../../workloads/order-book/backup/folder-target.ts';
import { recoverWith } from '../../workloads/order-book/backup/recover.ts';
import { restore } from '../../workloads/order-book/backup/restore.ts';
import { BookLog } from '../../workloads/order-book/backup/testing/book-log.ts';
import { disk } from '../../workloads/order-book/log/journal/disk.ts';
import { digest } from '../../workloads/order-book/log/snapshot.ts';
import { Store } from '../../workloads/order-book/log/store.ts';
import { fixturesOf } from './catalog.ts';
import { readFixture } from './fixture-file.ts';
import { expectBook, expectToContinue, lastSequence } from './testing/expected-book.ts';
import { expectFundedBook } from './testing/expected-funded-book.ts';
import { temporaryDirectory } from './testing/temporary-directory.ts';
import { archiveKeys, keyringOf } from './writers/backup.ts';
import { inputsThrough, orderAfterSnapshot, START_MS } from './writers/book-commands.ts';

const log = createLogger('test', 'silent');
const archives = fixturesOf('backup').flatMap((fixture) =>
  Object.entries(archiveKeys).map(([folder, key]) => ({ ...fixture, folder, key })),
);

describe.for(archives)('$name, $folder', ({ name, stage, folder, key }) => {
  async function openArchive(keys = () => keyringOf(key)): Promise<Archive> {
    const target = new FolderTarget(await temporaryDirectory(readFixture(name).files));
    return new Archive({ target, folder, keys: async () => keys() });
  }

  test('recovers to a book that takes an order', async () => {
    const directory = join(await temporaryDirectory(), 'data');
    const archive = await openArchive();
    await recoverWith(() => restore(archive), archive, directory);
    const store = await Store.start({ directory, log, disk, segmentBytes: 65_536 });
    expectBook(store.exchange, stage);
    await expectToContinue(store, stage);
    await store.close();
  });

  test('restores from the older snapshot, to the end and to a point in time', async () => {
    const archive = await openArchive();
    expectBook((await restore(archive, { beginBefore: 11 })).exchange, stage);
    const { exchange } = await restore(archive, { toTimeMs: START_MS + 10 });
    expect(exchange.sequence).toBe(13);
    expect(exchange.orders.get(13)).toMatchObject({ quantity: 20, filled: 0, status: 'open' });
  });

  test('is continued by the archiver', async () => {
    const archive = await openArchive();
    const archiver = await Archiver.open({ clock: systemClock, log, archive, retentionMs: 1e13, verifies: true });
    expect(archiver).toMatchObject({
      needsSnapshot: false,
      backups: { sequence: lastSequence(stage), takenMs: START_MS + 99 },
    });
    await archiver.backUp();
    expect((await archive.contents()).snapshots.map(({ sequence }) => sequence)).toEqual([10, 33, 34]);
    expectBook((await restore(archive)).exchange, stage);
  });

  test('is extended from the log, merged, and rotated to a new key', async () => {
    let keys = keyringOf(key);
    const archive = await openArchive(() => keys);
    const book = new BookLog();
    for (const input of [...inputsThrough(stage), orderAfterSnapshot]) {
      if (input.kind === 'records') book.appendRecords(input.bytes);
      else book.append([input]);
    }
    const options = { clock: systemClock, log, archive, retentionMs: 1e13, verifies: true };
    const extend = async (archiver: Archiver): Promise<void> => {
      book.append([{ kind: 'account', account: `account-${book.exchange.sequence}` }]);
      await archiver.follow(book.behind(archiver.entry));
      await archiver.flush();
    };
    const archiver = await Archiver.open(options);
    for (let index = 0; index < 3; index++) await extend(archiver);
    await archiver.tidy();
    expect((await archive.contents()).segments.at(-1)).toMatchObject({ first: 34, last: 37 });
    expect(digest((await restore(archive)).exchange)).toBe(digest(book.exchange));

    const rotated = keyringOf(Buffer.alloc(32, 8));
    keys = { current: rotated.current, all: [...rotated.all, ...keys.all] };
    const restarted = await Archiver.open(options);
    expect(restarted.needsSnapshot).toBe(true);
    await extend(restarted);
    await restarted.backUp();
    expect(restarted.backups.verification).toBe('ok');
    expect(digest((await restore(archive, { toSequence: 13 })).exchange)).toBe(book.digests.get(13));
    keys = rotated;
    expect(digest((await restore(archive)).exchange)).toBe(digest(book.exchange));
  });
});

describe.for(fixturesOf('funded-backup'))('$name', ({ name, snapshot }) => {
  test.for(Object.entries(archiveKeys))('%s recovers with its balances, fees and keys', async ([folder, key]) => {
    const target = new FolderTarget(await temporaryDirectory(readFixture(name).files));
    const directory = join(await temporaryDirectory(), 'data');
    const archive = new Archive({ target, folder, keys: async () => keyringOf(key) });
    await recoverWith(() => restore(archive), archive, directory);
    const store = await Store.start({ directory, log, disk, segmentBytes: 65_536 });
    await store.close();
    expectFundedBook(store.exchange, snapshot);
  });
});
