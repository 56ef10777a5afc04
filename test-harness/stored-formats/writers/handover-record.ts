import { join } from 'node:path';
import { writeHandover } from '../../../workloads/order-book/publishing/handover-record.ts';
import { type Files, readDirectory } from '../fixture-file.ts';

export const HANDOVER = { demoted: { sequence: 100, trades: 10 }, promoted: { sequence: 250, trades: 30 } };

/** Writes the record that a demoted order book stores when it is promoted again. */
export async function writeHandoverRecord(directory: string): Promise<Files> {
  await writeHandover(join(directory, 'data'), HANDOVER);
  return readDirectory(directory);
}
