import type * as Clocks from '@sluice/runtime/clock';
import type * as MovableLedgers from '../../../workloads/sequence-counter/ledger/movable-ledger.ts';
import { type ExternalStore, externalStores, type StoreType } from '../external-stores.ts';
import { type Files, jsonFile } from '../fixture-file.ts';
import type { MemoryLease } from '../memory-lease.ts';
import type { SourceTree } from '../source-tree.ts';
import { createLease } from './lease-ledger.ts';
import { COUNTER, reserveNumbers, signal } from './ledger-inputs.ts';

/** The name of the external store in the `successor` field of a closed record. */
const DESTINATION = 'external';

/**
 * Writes two ledgers that moved from a Lease to an external store. `moved` is open there (record version 1), and its
 * Lease is closed (version 2). `returning` was interrupted while it moved back, so both of its copies are closed.
 */
export async function writeExternalLedger(tree: SourceTree, type: StoreType): Promise<Files> {
  const store = await externalStores[type]();
  try {
    const files = new Map<string, Buffer>();
    for (const name of ['moved', 'returning']) {
      const home = await createLease(tree);
      const ledger = await openMovableLedger(tree, store, name, home);
      home.destination = DESTINATION;
      await reserveNumbers(tree, ledger, () => ledger.tend(signal));
      if (name === 'returning') {
        home.destination = 'Lease';
        home.rejectsWrites = true;
        await ledger.tend(signal).catch(() => undefined);
      }
      await ledger.close();
      files.set(`${name}-lease.json`, jsonFile(home.lease));
    }
    return files.set('dump', await store.dump());
  } finally {
    await store.stop();
  }
}

export async function openMovableLedger(
  tree: SourceTree,
  store: ExternalStore,
  name: string,
  home: MemoryLease,
): Promise<MovableLedgers.MovableLedger> {
  const { systemClock: clock } = await tree.load<typeof Clocks>('operator/runtime/clock.ts');
  const { MovableLedger } = await tree.load<typeof MovableLedgers>(`${COUNTER}/ledger/movable-ledger.ts`);
  const ofEarlierCommits = { witness: { write: async () => undefined } };
  return new MovableLedger({
    ...ofEarlierCommits,
    clock,
    home,
    away: await store.open(tree, name),
    place: DESTINATION,
  });
}
