import { trade } from '../../../workloads/trade-history/testing/archived-book.ts';
import { HistoryRig } from '../../../workloads/trade-history/testing/history-rig.ts';
import { startRedis } from '../../servers/redis.ts';
import { externalStores } from '../external-stores.ts';
import type { Files } from '../fixture-file.ts';

/** Writes the tables of a history with one trade. */
export async function writeTradeHistory(): Promise<Files> {
  return dumpHistory((rig) => rig.book.append(trade()).then(() => rig.ingest()));
}

/** Creates a history, lets `fill` write to it, and dumps its tables. */
export async function dumpHistory(fill: (rig: HistoryRig) => Promise<void>): Promise<Files> {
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
