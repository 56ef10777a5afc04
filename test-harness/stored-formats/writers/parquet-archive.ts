import { systemClock } from '@sluice/runtime/clock';
import type * as FolderTargets from '../../../workloads/order-book/backup/folder-target.ts';
import type * as Archives from '../../../workloads/trade-history/archive/archive-task.ts';
import type * as Books from '../../../workloads/trade-history/testing/archived-book.ts';
import type * as Rigs from '../../../workloads/trade-history/testing/history-rig.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';
import { dumpHistory } from './trade-history.ts';

const HISTORY = 'workloads/trade-history';

/** Writes the archive of one trade and, if the commit has fees, of a second trade with fees. */
export async function writeParquetArchive(tree: SourceTree, directory: string): Promise<Files> {
  const { drain, log } = await tree.load<typeof Rigs>(`${HISTORY}/testing/history-rig.ts`);
  const books = await tree.load<typeof Books>(`${HISTORY}/testing/archived-book.ts`);
  const { ArchiveTask } = await tree.load<typeof Archives>(`${HISTORY}/archive/archive-task.ts`);
  const { FolderTarget } = await tree.load<typeof FolderTargets>('workloads/order-book/backup/folder-target.ts');
  const withFees = Object.hasOwn(books, 'enableFees') ? [...books.enableFees(), ...books.trade({ euros: 102 })] : [];
  await dumpHistory(tree, async (rig) => {
    await rig.book.append([...books.trade(), ...withFees]);
    await rig.ingest();
    const clock = { ...systemClock, now: () => Date.parse('2027-01-01') };
    const target = new FolderTarget(directory);
    await drain(new ArchiveTask({ database: rig.database, target, clock, log, afterDays: 180 }));
  });
  // Each path starts with the random ID of the history.
  return new Map([...(await readDirectory(directory))].map(([path, bytes]) => [path.replace(/^[^/]+\//, ''), bytes]));
}
