import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { describe, expect, onTestFinished, test } from 'vitest';
import { takeDirectory } from '../../workloads/order-book/log/data-directory.ts';
import { disk } from '../../workloads/order-book/log/journal/disk.ts';
import { ReplicatedStore } from '../../workloads/order-book/log/replicated/replicated-store.ts';
import { until } from '../../workloads/order-book/log/replicated/testing/until.ts';
import { startLog } from '../servers/replicated-log.ts';
import { fixturesOf } from './catalog.ts';
import { type Files, fileMatching, readFixture } from './fixture-file.ts';
import { expectBook, expectToContinue } from './testing/expected-book.ts';
import { expectFundedBook } from './testing/expected-funded-book.ts';
import { temporaryDirectory } from './testing/temporary-directory.ts';
import { member } from './writers/raft-volume.ts';

/** Starts a member on the volume, and waits until it leads. `initialSequence` is that of the snapshot that it restored. */
async function open(stored: Files) {
  const sidecar = await startLog({ ...member, data: await temporaryDirectory(stored) });
  onTestFinished(() => sidecar.stop());
  let initialSequence: number | undefined;
  const store = await ReplicatedStore.start({
    clock: systemClock,
    log: createLogger('test', 'silent'),
    socket: sidecar.socket,
    directory: await takeDirectory(await temporaryDirectory(), disk),
    snapshotEvery: 1_000,
    listeners: ({ sequence }) => {
      initialSequence = sequence;
      return [];
    },
    beforeSnapshot: async () => undefined,
    onStart: () => undefined,
    former: undefined,
  });
  onTestFinished(() => store.close());
  await until('the member becomes the leader', () => store.log.isLeading);
  return { store, initialSequence };
}

const withoutSnapshot = (files: Files): Files => new Map([...files].filter(([path]) => !path.startsWith('snapshots/')));

describe.for(fixturesOf('raft-volume'))('$name', ({ name, stage }) => {
  const { files } = readFixture(name);

  test.for([
    { source: 'the snapshot and the entries after it', stored: files, restoredSequence: 33 },
    { source: 'the entries alone', stored: withoutSnapshot(files), restoredSequence: 0 },
  ])('opens from $source and takes an order', async ({ stored, restoredSequence }) => {
    const { store, initialSequence } = await open(stored);
    const identity = JSON.parse(fileMatching(files, /^member\.json$/).toString());
    expect([store.member.id, store.log.lastStatus?.log]).toEqual([identity.member, identity.log]);
    expect(initialSequence).toBe(restoredSequence);
    expectBook(store.exchange, stage);
    await expectToContinue(store, stage);
  });
});

describe.for(fixturesOf('funded-raft-volume'))('$name', ({ name, snapshot }) => {
  const { files } = readFixture(name);

  test.for([
    {
      source: 'the snapshot and the entries after it',
      stored: files,
      restoredSequence: { 7: 28, 8: 40, 9: 43 }[snapshot],
    },
    { source: 'the entries alone', stored: withoutSnapshot(files), restoredSequence: 0 },
  ])('opens from $source with its balances, fees and keys', async ({ stored, restoredSequence }) => {
    const { store, initialSequence } = await open(stored);
    expect(initialSequence).toBe(restoredSequence);
    expectFundedBook(store.exchange, snapshot);
  });
});
