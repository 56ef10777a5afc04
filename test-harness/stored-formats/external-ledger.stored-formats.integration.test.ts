import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { fixturesOf } from './catalog.ts';
import { type ExternalStore, externalStores } from './external-stores.ts';
import { fileMatching, readFixture } from './fixture-file.ts';
import { MemoryLease } from './memory-lease.ts';
import { endpoint, expectedRecord, expectLedger } from './testing/expected-ledger.ts';
import { openMovableLedger } from './writers/external-ledger.ts';
import { signal } from './writers/ledger-inputs.ts';

describe.for(fixturesOf('external-ledger'))('$name', ({ name, store: type }) => {
  const { files } = readFixture(name);
  let store: ExternalStore;

  beforeAll(async () => {
    store = await externalStores[type]();
    await store.restore(fileMatching(files, /^dump$/));
  });
  afterAll(() => store.stop());

  async function open(ledgerName: string) {
    const lease = JSON.parse(fileMatching(files, new RegExp(`^${ledgerName}-lease`)).toString());
    const home = new MemoryLease(lease);
    const ledger = await openMovableLedger(store, ledgerName, home);
    onTestFinished(() => ledger.close());
    return { home, ledger };
  }

  test('the closed Lease leads to the open record, which reserves the next numbers', async () => {
    const { home, ledger } = await open('moved');
    expect((await home.read()).record).toMatchObject({
      formatVersion: 2,
      successor: expect.stringMatching(/^external \S+$/),
      epoch: 1n,
      marks: new Map([
        ['tickets', { high: 1_001n }],
        ['invoices', { high: 9_007_199_254_741_493n }],
      ]),
    });
    await expectLedger(ledger, { ...expectedRecord, endpoint, moves: 1 });
  });

  test('an interrupted move is completed from the closed record', async () => {
    const external = await store.open('returning');
    onTestFinished(() => external.close());
    const closed = { ...expectedRecord, endpoint, moves: 1, formatVersion: 2, successor: 'Lease lease-uid' };
    expect((await external.read(signal))?.record).toEqual(closed);
    const { home, ledger } = await open('returning');
    await expectLedger(ledger, { ...expectedRecord, endpoint, moves: 2 });
    expect((await home.read()).record).toMatchObject({ formatVersion: 1, epoch: 3n });
  });
});
