import { systemClock as clock } from '@sluice/runtime/clock';
import { MovableLedger } from '../../../workloads/sequence-counter/ledger/movable-ledger.ts';
import { type ExternalStore, externalStores, type StoreType } from '../external-stores.ts';
import { type Files, jsonFile } from '../fixture-file.ts';
import type { MemoryLease } from '../memory-lease.ts';
import { createLease } from './lease-ledger.ts';
import { reserveNumbers, signal } from './ledger-inputs.ts';

/** The name of the external store in the `successor` field of a closed record. */
const DESTINATION = 'external';

/**
 * Writes two ledgers that moved from a Lease to an external store. `moved` is open there (record version 1), and its
 * Lease is closed (version 2). `returning` was interrupted while it moved back, so both of its copies are closed.
 */
export async function writeExternalLedger(type: StoreType): Promise<Files> {
  const store = await externalStores[type]();
  try {
    const files = new Map<string, Buffer>();
    for (const name of ['moved', 'returning']) {
      const home = await createLease();
      const ledger = await openMovableLedger(store, name, home);
      home.destination = DESTINATION;
      await reserveNumbers(ledger, () => ledger.tend(signal));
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

export async function openMovableLedger(store: ExternalStore, name: string, home: MemoryLease): Promise<MovableLedger> {
  return new MovableLedger({ clock, home, away: await store.open(name), place: DESTINATION });
}
