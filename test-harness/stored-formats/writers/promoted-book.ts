import { join } from 'node:path';
import { continueHistory } from '../../../workloads/order-book/backup/continue-history.ts';
import { recoverWith } from '../../../workloads/order-book/backup/recover.ts';
import { restore } from '../../../workloads/order-book/backup/restore.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import { writePlainArchive } from './backup.ts';

/** Writes the data directory of a standby after an unplanned promotion. */
export async function writePromotedBook(directory: string): Promise<Files> {
  const archive = await writePlainArchive(join(directory, 'backups'));
  const data = join(directory, 'data');
  const restored = await restore(archive);
  continueHistory(restored.exchange, { unarchived: {} });
  await recoverWith(async () => restored, archive, data, 'promoted');
  return readDirectory(data);
}
