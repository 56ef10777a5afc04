import { join } from 'node:path';
import { recover } from '../../../workloads/order-book/backup/recover.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import { writePlainArchive } from './backup.ts';

export const RECOVERY_ID = 'first-restore';

/** Writes the volume of an order book that was restored from a backup: its data directory and its recovery record. */
export async function writeRecoveryRecord(directory: string): Promise<Files> {
  const archive = await writePlainArchive(join(directory, 'backups'));
  const volume = join(directory, 'volume');
  await recover(archive, join(volume, 'data'), {}, RECOVERY_ID);
  return readDirectory(volume);
}
