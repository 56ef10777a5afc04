import { expect, test } from 'vitest';
import { FolderTarget } from '../../workloads/order-book/backup/folder-target.ts';
import { claim } from '../../workloads/order-book/backup/ownership/record.ts';
import { RecordStore } from '../../workloads/order-book/backup/ownership/record-store.ts';
import { fixturesOf } from './catalog.ts';
import { readFixture } from './fixture-file.ts';
import { temporaryDirectory } from './testing/temporary-directory.ts';

test.for(fixturesOf('ownership-record'))('$name opens whole, and takes a further writer', async ({ name, commit }) => {
  const undone = commit === '01e4501' ? undefined : ['ns/spot/north'];
  const lease = commit === '2ccad64' && {
    standbys: [{ id: 'west-request', isAcknowledged: true, enrolledMs: 1_000 }],
    lease: { renewedMs: 2_000, timeoutSeconds: 60 },
    fence: 'west-request',
    stop: { id: 'pause', sequence: 30, hasEnded: true },
    promotions: ['west-request'],
  };
  const store = new RecordStore(new FolderTarget(await temporaryDirectory(readFixture(name).files)), 'ns/spot/');
  await store.update((record) => claim(record, 'ns/spot/west-2', 'ns/spot/west'));
  expect((await store.read()).histories).toEqual([
    {
      folder: 'ns/spot/east',
      epoch: 1,
      floor: 10_000_000_034,
      standbys: [{ id: 'west-request', isAcknowledged: true }],
      successor: { folder: 'ns/spot/west', sequence: 34 },
      ...lease,
    },
    { folder: 'ns/spot/west', epoch: 2, floor: 0, standbys: [], predecessor: 'ns/spot/east', undone },
    { folder: 'ns/spot/west-2', epoch: 3, floor: 0, standbys: [], predecessor: 'ns/spot/west' },
  ]);
});
