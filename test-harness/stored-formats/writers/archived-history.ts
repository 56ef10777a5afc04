import { systemClock } from '@sluice/runtime/clock';
import { ArchiveTask } from '../../../workloads/trade-history/archive/archive-task.ts';
import { trade } from '../../../workloads/trade-history/testing/archived-book.ts';
import { drain, log } from '../../../workloads/trade-history/testing/history-rig.ts';
import type { Files } from '../fixture-file.ts';
import { dumpHistory } from './trade-history.ts';

/** The times of three trades. The first is archived, and format 1 has not added the last one to the positions. */
export const TRADE_TIMES = ['2026-01-05T10:00:00Z', '2026-12-01T10:00:00Z', '2026-12-02T10:00:00Z'] as const;

export async function writeArchivedHistory(): Promise<Files> {
  return dumpHistory(async (rig) => {
    const trades = TRADE_TIMES.map((time) => trade({ time }).map((order) => ({ ...order, clientOrderId: time })));
    await rig.book.append(trades.slice(0, 2).flat());
    await rig.ingest();
    const clock = { ...systemClock, now: () => Date.parse('2027-01-01') };
    await drain(new ArchiveTask({ database: rig.database, target: rig.book.target, clock, log, afterDays: 180 }));
    await rig.book.append(trades.slice(2).flat());
    await drain(rig.backups);
  });
}
