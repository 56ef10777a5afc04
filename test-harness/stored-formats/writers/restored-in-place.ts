import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type * as Archives from '../../../workloads/order-book/backup/archive.ts';
import type * as FolderTargets from '../../../workloads/order-book/backup/folder-target.ts';
import type * as Recoveries from '../../../workloads/order-book/backup/recover.ts';
import type * as Restores from '../../../workloads/order-book/backup/restore-in-place.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';
import { keyringOf, writeBackup } from './backup.ts';

const BACKUP = 'workloads/order-book/backup';

/** Writes the data directory of an order book that was restored in place, three commands before its end. */
export async function writeRestoredInPlace(tree: SourceTree, directory: string): Promise<Files> {
  const { Archive } = await tree.load<typeof Archives>(`${BACKUP}/archive.ts`);
  const { FolderTarget } = await tree.load<typeof FolderTargets>(`${BACKUP}/folder-target.ts`);
  const { recoverWith } = await tree.load<typeof Recoveries>(`${BACKUP}/recover.ts`);
  const { restoreInPlace } = await tree.load<typeof Restores>(`${BACKUP}/restore-in-place.ts`);
  const [backups, data] = [join(directory, 'backups'), join(directory, 'data')];
  await mkdir(backups);
  await writeBackup(tree, backups, 'lifetimes');
  const target = new FolderTarget(backups);
  const archive = new Archive({ target, folder: 'plain/', keys: async () => keyringOf(undefined) });
  await recoverWith(() => restoreInPlace(archive, { toSequence: 31 }, archive), archive, data, 'in-place');
  return readDirectory(data);
}
