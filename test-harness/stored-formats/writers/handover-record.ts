import { join } from 'node:path';
import type * as Records from '../../../workloads/order-book/publishing/handover-record.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';

export const HANDOVER = { demoted: { sequence: 100, trades: 10 }, promoted: { sequence: 250, trades: 30 } };

/** Writes the record that a demoted order book stores when it is promoted again. */
export async function writeHandoverRecord(tree: SourceTree, directory: string): Promise<Files> {
  const { writeHandover } = await tree.load<typeof Records>('workloads/order-book/publishing/handover-record.ts');
  await writeHandover(join(directory, 'data'), HANDOVER);
  return readDirectory(directory);
}
