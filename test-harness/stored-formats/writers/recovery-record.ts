import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type * as Archives from '../../../workloads/order-book/backup/archive.ts';
import type * as FolderTargets from '../../../workloads/order-book/backup/folder-target.ts';
import type * as Recoveries from '../../../workloads/order-book/backup/recover.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';
import { keyringOf, writeBackup } from './backup.ts';

const BACKUP = 'workloads/order-book/backup';
export const RECOVERY_ID = 'first-restore';

/** Writes the volume of an order book that was restored from a backup: its data directory and its recovery record. */
export async function writeRecoveryRecord(tree: SourceTree, directory: string): Promise<Files> {
  const { Archive } = await tree.load<typeof Archives>(`${BACKUP}/archive.ts`);
  const { FolderTarget } = await tree.load<typeof FolderTargets>(`${BACKUP}/folder-target.ts`);
  const { recover } = await tree.load<typeof Recoveries>(`${BACKUP}/recover.ts`);
  const [backups, volume] = [join(directory, 'backups'), join(directory, 'volume')];
  await mkdir(backups);
  await writeBackup(tree, backups, 'lifetimes');
  const target = new FolderTarget(backups);
  const archive = new Archive({ target, folder: 'plain/', keys: async () => keyringOf(undefined) });
  await recover(archive, join(volume, 'data'), {}, RECOVERY_ID);
  return readDirectory(volume);
}
