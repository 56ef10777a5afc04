import { NO_SNAPSHOTS, runLoad, type Server, startAlone, startThree, warmUp } from '../order-book/binary-servers.ts';

export type Members = 1 | 3;

function startMembers(members: Members, flags: readonly string[]): Promise<Server> {
  return members === 1 ? startAlone(flags) : startThree(flags);
}

const SNAPSHOT_SECONDS = 4;

/**
 * Returns the p99 at half of the peak throughput with a snapshot after every million commands, and that
 * without snapshots. The book grows to several hundred thousand open orders.
 */
export async function snapshotCost(
  members: Members,
  report: (line: string) => void,
): Promise<{ withSnapshots: number; without: number }> {
  const measure = async (flags: readonly string[], rate: number) => {
    const server = await startMembers(members, flags);
    await warmUp(server, rate);
    const figures = await runLoad(server, rate, SNAPSHOT_SECONDS);
    await server.stop();
    return figures;
  };
  const half = Math.round((await measure(NO_SNAPSHOTS, 0)).perSecond / 2);
  const without = await measure(NO_SNAPSHOTS, half);
  const { p99 } = await measure(['--snapshot-every', '100000'], half);
  report(`${half}/s: p99 ${p99.toFixed(1)} ms with snapshots, ${without.p99.toFixed(1)} ms without`);
  return { withSnapshots: p99, without: without.p99 };
}
