import { join } from 'node:path';
import type * as TakeOvers from '../../../workloads/order-book/backup/fencing/take-over.ts';
import type * as Recoveries from '../../../workloads/order-book/backup/recover.ts';
import type * as Restores from '../../../workloads/order-book/backup/restore.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';
import { writePlainArchive } from './backup.ts';

const BACKUP = 'workloads/order-book/backup';

/** Writes the data directory of a standby after an unplanned promotion. */
export async function writePromotedBook(tree: SourceTree, directory: string): Promise<Files> {
  const { recoverWith } = await tree.load<typeof Recoveries>(`${BACKUP}/recover.ts`);
  const { restore } = await tree.load<typeof Restores>(`${BACKUP}/restore.ts`);
  const { skipUnarchived } = await tree.load<typeof TakeOvers>(`${BACKUP}/fencing/take-over.ts`);
  const archive = await writePlainArchive(tree, join(directory, 'backups'));
  const data = join(directory, 'data');
  await recoverWith(async () => skipUnarchived(await restore(archive), 0), archive, data, 'promoted');
  return readDirectory(data);
}
