import { systemClock } from '@sluice/runtime/clock';
import { FolderTarget } from '../../../workloads/order-book/backup/folder-target.ts';
import { ArchiveTask } from '../../../workloads/trade-history/archive/archive-task.ts';
import { enableFees, trade } from '../../../workloads/trade-history/testing/archived-book.ts';
import { drain, log } from '../../../workloads/trade-history/testing/history-rig.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import { dumpHistory } from './trade-history.ts';

/** Writes the archive of one trade and of a second trade with fees. */
export async function writeParquetArchive(directory: string): Promise<Files> {
  await dumpHistory(async (rig) => {
    await rig.book.append([...trade(), ...enableFees(), ...trade({ euros: 102 })]);
    await rig.ingest();
    const clock = { ...systemClock, now: () => Date.parse('2027-01-01') };
    const target = new FolderTarget(directory);
    await drain(new ArchiveTask({ database: rig.database, target, clock, log, afterDays: 180 }));
  });
  // Each path starts with the random ID of the history.
  return new Map([...(await readDirectory(directory))].map(([path, bytes]) => [path.replace(/^[^/]+\//, ''), bytes]));
}
