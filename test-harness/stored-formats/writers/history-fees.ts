import { enableFees, trade } from '../../../workloads/trade-history/testing/archived-book.ts';
import type { Files } from '../fixture-file.ts';
import { dumpHistory } from './trade-history.ts';

/** Writes the tables of a history with a trade from before balances were enabled, and one with fees. */
export async function writeHistoryFees(): Promise<Files> {
  return dumpHistory((rig) => rig.book.append([...trade(), ...enableFees(2), ...trade()]).then(() => rig.ingest()));
}
