import type * as FolderTargets from '../../../workloads/order-book/backup/folder-target.ts';
import type * as Records from '../../../workloads/order-book/backup/ownership/record.ts';
import type * as Stores from '../../../workloads/order-book/backup/ownership/record-store.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';

const BACKUP = 'workloads/order-book/backup';

/** Writes the record of an order book whose standby was acknowledged and then promoted. */
export async function writeOwnershipRecord(tree: SourceTree, directory: string): Promise<Files> {
  const { FolderTarget } = await tree.load<typeof FolderTargets>(`${BACKUP}/folder-target.ts`);
  const { RecordStore } = await tree.load<typeof Stores>(`${BACKUP}/ownership/record-store.ts`);
  const { acknowledgeStandbys, addUndone, claim, enroll, setSuccessor } = await tree.load<typeof Records>(
    `${BACKUP}/ownership/record.ts`,
  );
  const store = new RecordStore(new FolderTarget(directory), 'ns/spot/');
  const [east, west] = ['ns/spot/east', 'ns/spot/west'];
  await store.update((record) => claim(record, east, undefined));
  await store.update((record) => acknowledgeStandbys(enroll(record, east, 'west-request'), east));
  await store.update((record) => setSuccessor(record, east, { folder: west, sequence: 34 }, 10_000_000_034));
  await store.update((record) => claim(record, west, east));
  // Earlier commits do not record undone promotions.
  if (addUndone !== undefined) await store.update((record) => addUndone(record, west, ['ns/spot/north']));
  return readDirectory(directory);
}
