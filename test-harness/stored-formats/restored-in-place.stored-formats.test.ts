import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { expect, test } from 'vitest';
import { Archive } from '../../workloads/order-book/backup/archive.ts';
import { FolderTarget } from '../../workloads/order-book/backup/folder-target.ts';
import { restoreInPlace } from '../../workloads/order-book/backup/restore-in-place.ts';
import { digest } from '../../workloads/order-book/log/snapshot.ts';
import { Store } from '../../workloads/order-book/log/store.ts';
import { fixturesOf } from './catalog.ts';
import { readFixture } from './fixture-file.ts';
import { temporaryDirectory } from './testing/temporary-directory.ts';
import { keyringOf } from './writers/backup.ts';

test.for(fixturesOf('restored-in-place'))(
  '$name opens with its orders and the mark of its restore',
  async ({ name }) => {
    const directory = await temporaryDirectory(readFixture(name).files);
    const store = await Store.start({ directory, clock: systemClock, log: createLogger('test', 'silent') });
    await store.close();
    expect(store.exchange).toMatchObject({ sequence: 35, lastRestore: { sequence: 35, toSequence: 31 } });
    const target = new FolderTarget(await temporaryDirectory(readFixture('backup-ded9ca9').files));
    const archive = new Archive({ target, folder: 'plain/', keys: async () => keyringOf(undefined) });
    expect(digest(store.exchange)).toBe(digest((await restoreInPlace(archive, { toSequence: 31 }, archive)).exchange));
  },
);

test.for(fixturesOf('promoted-book'))('$name opens with the trade numbers that it has skipped', async ({ name }) => {
  const directory = await temporaryDirectory(readFixture(name).files);
  const store = await Store.start({ directory, clock: systemClock, log: createLogger('test', 'silent') });
  await store.close();
  const { sequence, lastRestore, markets, skippedTrades } = store.exchange;
  expect({ sequence, lastRestore }).toEqual({ sequence: 1e10 + 34, lastRestore: { sequence, toSequence: 34 } });
  expect((skippedTrades?.through ?? 0) - (skippedTrades?.after ?? 0)).toBe(markets.size * 1e10);
});
