import type { Files } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';
import { writeBackup } from './backup.ts';
import { fundedInputsFor } from './funded-book.ts';

/** Writes the backups of a book with balances, fees and API keys. */
export function writeFundedBackup(tree: SourceTree, directory: string, snapshot: number): Promise<Files> {
  return writeBackup(tree, directory, 'limitOrders', fundedInputsFor(snapshot));
}
