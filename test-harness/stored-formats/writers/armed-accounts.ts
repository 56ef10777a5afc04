import { join } from 'node:path';
import { Canceler, type CancelerOptions } from '../../../workloads/order-book/api/private/canceler.ts';
import { Exchange } from '../../../workloads/order-book/exchange/exchange.ts';
import { VolumeFile } from '../../../workloads/order-book/members/volume-file.ts';
import { type Files, readDirectory } from '../fixture-file.ts';

/** Writes the list of the accounts that have a connection with cancel on disconnect. */
export async function writeArmedAccounts(directory: string): Promise<Files> {
  const armedFile = new VolumeFile(join(directory, 'cancel-on-disconnect.json'));
  // Arming uses no other option.
  await new Canceler({ armedFile, exchange: new Exchange() } as unknown as CancelerOptions).arm(
    new Set(['alice', 'ü']),
  );
  return readDirectory(directory);
}
