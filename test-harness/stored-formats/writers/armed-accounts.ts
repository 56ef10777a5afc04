import { join } from 'node:path';
import type * as Cancelers from '../../../workloads/order-book/api/private/canceler.ts';
import type * as VolumeFiles from '../../../workloads/order-book/members/volume-file.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';

const BOOK = 'workloads/order-book';

/** Writes the list of the accounts that have a connection with cancel on disconnect. */
export async function writeArmedAccounts(tree: SourceTree, directory: string): Promise<Files> {
  const { Canceler } = await tree.load<typeof Cancelers>(`${BOOK}/api/private/canceler.ts`);
  const { VolumeFile } = await tree.load<typeof VolumeFiles>(`${BOOK}/members/volume-file.ts`);
  const armedFile = new VolumeFile(join(directory, 'cancel-on-disconnect.json'));
  // Arming uses no other option.
  await new Canceler({ armedFile } as unknown as Cancelers.CancelerOptions).arm(new Set(['alice', 'ü']));
  return readDirectory(directory);
}
