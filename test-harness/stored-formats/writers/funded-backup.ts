import type { Files } from '../fixture-file.ts';
import { writeBackup } from './backup.ts';
import { fundedInputsFor } from './funded-book.ts';

/** Writes the backups of a book with balances, fees and API keys. */
export function writeFundedBackup(directory: string, snapshot: number): Promise<Files> {
  return writeBackup(directory, 'limitOrders', fundedInputsFor(snapshot));
}
