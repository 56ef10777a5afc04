import { join } from 'node:path';
import { recoverWith } from '../../../workloads/order-book/backup/recover.ts';
import { restoreInPlace } from '../../../workloads/order-book/backup/restore-in-place.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import { writePlainArchive } from './backup.ts';

/** Writes the data directory of an order book that was restored in place, three commands before its end. */
export async function writeRestoredInPlace(directory: string): Promise<Files> {
  const archive = await writePlainArchive(join(directory, 'backups'));
  const data = join(directory, 'data');
  await recoverWith(() => restoreInPlace(archive, { toSequence: 31 }, archive), archive, data, 'in-place');
  return readDirectory(data);
}
