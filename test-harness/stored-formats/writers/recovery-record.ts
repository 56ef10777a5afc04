import { join } from 'node:path';
import type * as Recoveries from '../../../workloads/order-book/backup/recover.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';
import { writePlainArchive } from './backup.ts';

const BACKUP = 'workloads/order-book/backup';
export const RECOVERY_ID = 'first-restore';

/** Writes the volume of an order book that was restored from a backup: its data directory and its recovery record. */
export async function writeRecoveryRecord(tree: SourceTree, directory: string): Promise<Files> {
  const { recover } = await tree.load<typeof Recoveries>(`${BACKUP}/recover.ts`);
  const archive = await writePlainArchive(tree, join(directory, 'backups'));
  const volume = join(directory, 'volume');
  await recover(archive, join(volume, 'data'), {}, RECOVERY_ID);
  return readDirectory(volume);
}
