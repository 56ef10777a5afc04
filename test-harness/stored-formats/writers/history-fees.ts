import type * as Books from '../../../workloads/trade-history/testing/archived-book.ts';
import type { Files } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';
import { dumpHistory } from './trade-history.ts';

/** Writes the tables of a history with a trade from before balances were enabled, and one with fees. */
export async function writeHistoryFees(tree: SourceTree): Promise<Files> {
  const { enableFees, trade } = await tree.load<typeof Books>('workloads/trade-history/testing/archived-book.ts');
  return dumpHistory(tree, (rig) =>
    rig.book.append([...trade(), ...enableFees(2), ...trade()]).then(() => rig.ingest()),
  );
}
