import { FolderTarget } from '../../../workloads/order-book/backup/folder-target.ts';
import { change, claim } from '../../../workloads/order-book/backup/ownership/record.ts';
import { RecordStore } from '../../../workloads/order-book/backup/ownership/record-store.ts';
import { type Files, readDirectory } from '../fixture-file.ts';

/** Writes the record of an order book whose standby was acknowledged and then promoted. */
export async function writeOwnershipRecord(directory: string): Promise<Files> {
  const store = new RecordStore(new FolderTarget(directory), 'ns/spot/');
  const [east, west] = ['ns/spot/east', 'ns/spot/west'];
  await store.update((record) => claim(record, east, undefined));
  const fields = {
    standbys: [{ id: 'west-request', isAcknowledged: true, enrolledMs: 1_000 }],
    lease: { renewedMs: 2_000, timeoutSeconds: 60 },
    fence: 'west-request',
    stop: { id: 'pause', sequence: 30, hasEnded: true },
    promotions: ['west-request'],
  };
  await store.update((record) => change(record, east, () => fields));
  const succession = { successor: { folder: west, sequence: 34 }, floor: 10_000_000_034 };
  await store.update((record) => change(record, east, () => succession));
  await store.update((record) => claim(record, west, east));
  await store.update((record) => change(record, west, () => ({ undone: ['ns/spot/north'] })));
  return readDirectory(directory);
}
