import { FolderTarget } from '../../../workloads/order-book/backup/folder-target.ts';
import {
  acknowledgeStandbys,
  addUndone,
  claim,
  enroll,
  setSuccessor,
} from '../../../workloads/order-book/backup/ownership/record.ts';
import { RecordStore } from '../../../workloads/order-book/backup/ownership/record-store.ts';
import { type Files, readDirectory } from '../fixture-file.ts';

/** Writes the record of an order book whose standby was acknowledged and then promoted. */
export async function writeOwnershipRecord(directory: string): Promise<Files> {
  const store = new RecordStore(new FolderTarget(directory), 'ns/spot/');
  const [east, west] = ['ns/spot/east', 'ns/spot/west'];
  await store.update((record) => claim(record, east, undefined));
  await store.update((record) => acknowledgeStandbys(enroll(record, east, 'west-request'), east));
  await store.update((record) => setSuccessor(record, east, { folder: west, sequence: 34 }, 10_000_000_034));
  await store.update((record) => claim(record, west, east));
  await store.update((record) => addUndone(record, west, ['ns/spot/north']));
  return readDirectory(directory);
}
