import { systemClock } from '@sluice/runtime/clock';
import { expect, test } from 'vitest';
import { CLOSED_FORMAT } from '../../workloads/sequence-counter/core/record.ts';
import { openFileLedger } from '../../workloads/sequence-counter/ledger/file-ledger.ts';
import { MovableLedger } from '../../workloads/sequence-counter/ledger/movable-ledger.ts';
import { fixturesOf } from './catalog.ts';
import { fileMatching, readFixture } from './fixture-file.ts';
import { MemoryLease } from './memory-lease.ts';
import { endpoint, expectedRecord, expectLedger } from './testing/expected-ledger.ts';
import { temporaryDirectory } from './testing/temporary-directory.ts';
import { createLease } from './writers/lease-ledger.ts';
import { counters, signal } from './writers/ledger-inputs.ts';

test.for(fixturesOf('sqlite-ledger'))('$name opens and reserves the next numbers', async ({ name }) => {
  const ledger = openFileLedger(await temporaryDirectory(readFixture(name).files), counters);
  await expectLedger(ledger, expectedRecord);
  await ledger.close();
});

test.for(fixturesOf('lease-ledger'))('$name opens and reserves the next numbers', async ({ name }) => {
  const lease = JSON.parse(fileMatching(readFixture(name).files, /^lease\.json$/).toString());
  await expectLedger(new MemoryLease(lease), { ...expectedRecord, endpoint });
});

test.for([
  { state: 'open', fields: {} },
  { state: 'closed', fields: { successor: 'external lease-uid' } },
])('a move does not rewrite a record of a later format that is $state', async ({ fields }) => {
  const [home, external] = [await createLease(), await createLease()];
  await home.write({ ...expectedRecord, ...fields, formatVersion: CLOSED_FORMAT + 1 });
  await external.write({ ...expectedRecord, formatVersion: CLOSED_FORMAT, successor: 'Lease lease-uid' });
  home.destination = 'external';
  const before = [home.lease, external.lease];
  const ledger = new MovableLedger({
    clock: systemClock,
    home,
    away: Object.assign(external, { make: async () => undefined }),
    place: 'external',
  });
  await ledger.tend(signal);
  expect((await ledger.read(signal))?.record.formatVersion).toBe(CLOSED_FORMAT + 1);
  expect([home.lease, external.lease]).toEqual(before);
});
