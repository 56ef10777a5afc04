import { join } from 'node:path';
import type * as Recoveries from '../../../workloads/order-book/backup/recover.ts';
import type * as Restores from '../../../workloads/order-book/backup/restore-in-place.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';
import { writePlainArchive } from './backup.ts';

const BACKUP = 'workloads/order-book/backup';

/** Writes the data directory of an order book that was restored in place, three commands before its end. */
export async function writeRestoredInPlace(tree: SourceTree, directory: string): Promise<Files> {
  const { recoverWith } = await tree.load<typeof Recoveries>(`${BACKUP}/recover.ts`);
  const { restoreInPlace } = await tree.load<typeof Restores>(`${BACKUP}/restore-in-place.ts`);
  const archive = await writePlainArchive(tree, join(directory, 'backups'));
  const data = join(directory, 'data');
  await recoverWith(() => restoreInPlace(archive, { toSequence: 31 }, archive), archive, data, 'in-place');
  return readDirectory(data);
}
