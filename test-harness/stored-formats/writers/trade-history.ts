import type * as Books from '../../../workloads/trade-history/testing/archived-book.ts';
import type * as Rigs from '../../../workloads/trade-history/testing/history-rig.ts';
import { startRedis } from '../../servers/redis.ts';
import { externalStores } from '../external-stores.ts';
import type { Files } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';

/** Writes the tables of a history with one trade. */
export async function writeTradeHistory(tree: SourceTree): Promise<Files> {
  const { trade } = await tree.load<typeof Books>('workloads/trade-history/testing/archived-book.ts');
  return dumpHistory(tree, (rig) => rig.book.append(trade()).then(() => rig.ingest()));
}

/** Creates a history, lets `fill` write to it, and dumps its tables. */
export async function dumpHistory(tree: SourceTree, fill: (rig: Rigs.HistoryRig) => Promise<void>): Promise<Files> {
  const { HistoryRig } = await tree.load<typeof Rigs>('workloads/trade-history/testing/history-rig.ts');
  const [postgres, redis] = [await externalStores.postgres(), await startRedis()];
  const rig = new HistoryRig(postgres.url, redis.url);
  try {
    await rig.database.create();
    await rig.book.snapshot();
    await fill(rig);
    return new Map([['dump', await postgres.dump()]]);
  } finally {
    await rig.close();
    await Promise.all([postgres.stop(), redis.stop()]);
  }
}
