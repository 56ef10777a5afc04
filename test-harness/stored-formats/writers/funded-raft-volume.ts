import type { Files } from '../fixture-file.ts';
import { fundedInputsFor } from './funded-book.ts';
import { writeRaftVolume } from './raft-volume.ts';

/** Writes the Raft volume of a book with balances, fees and API keys. */
export function writeFundedRaftVolume(directory: string, snapshot: number): Promise<Files> {
  return writeRaftVolume(directory, 'limitOrders', fundedInputsFor(snapshot));
}
