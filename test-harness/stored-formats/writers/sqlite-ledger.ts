import { openFileLedger } from '../../../workloads/sequence-counter/ledger/file-ledger.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import { counters, reserveNumbers } from './ledger-inputs.ts';

/** Writes the ledger file of a standalone counter. */
export async function writeSqliteLedger(directory: string): Promise<Files> {
  const ledger = openFileLedger(directory, counters);
  await reserveNumbers(ledger);
  await ledger.close();
  return readDirectory(directory);
}
