import type * as FileLedgers from '../../../workloads/sequence-counter/ledger/file-ledger.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';
import { COUNTER, counters, reserveNumbers } from './ledger-inputs.ts';

/** Writes the ledger file of a standalone counter. */
export async function writeSqliteLedger(tree: SourceTree, directory: string): Promise<Files> {
  const { openFileLedger } = await tree.load<typeof FileLedgers>(`${COUNTER}/ledger/file-ledger.ts`);
  const ledger = openFileLedger(directory, counters);
  await reserveNumbers(tree, ledger);
  await ledger.close();
  return readDirectory(directory);
}
