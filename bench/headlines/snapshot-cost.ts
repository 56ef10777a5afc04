import { NO_SNAPSHOTS, runLoad, type Server, startAlone, startThree, warmUp } from '../order-book/binary-servers.ts';

export type Members = 1 | 3;

function startMembers(members: Members, flags: readonly string[]): Promise<Server> {
  return members === 1 ? startAlone(flags) : startThree(flags);
}

/** A long trial includes the start of a snapshot on every member, and not only its encoding. */
const MAX_SECONDS = 12;
const PEAK_SECONDS = 3;
/** The commands after which the book is nearly full, and the seconds of them that the warm-ups take. */
const MAX_COMMANDS = 11_000_000;
const WARM_UP_SECONDS = 6;

/**
 * Returns the p99 at half of the peak throughput with a snapshot after every million commands, and that
 * without snapshots. The book grows to about a million open orders.
 */
export async function snapshotCost(
  members: Members,
  report: (line: string) => void,
): Promise<{ withSnapshots: number; without: number }> {
  const measure = async (flags: readonly string[], rate: number, seconds: number) => {
    const server = await startMembers(members, flags);
    await warmUp(server, rate);
    const figures = await runLoad(server, rate, seconds);
    await server.stop();
    return figures;
  };
  const half = Math.round((await measure(NO_SNAPSHOTS, 0, PEAK_SECONDS)).perSecond / 2);
  const seconds = Math.max(PEAK_SECONDS, Math.min(MAX_SECONDS, Math.floor(MAX_COMMANDS / half) - WARM_UP_SECONDS));
  const without = await measure(NO_SNAPSHOTS, half, seconds);
  const { p99 } = await measure(['--snapshot-every', '100000'], half, seconds);
  report(`${half}/s for ${seconds} s: p99 ${p99.toFixed(1)} ms with snapshots, ${without.p99.toFixed(1)} ms without`);
  return { withSnapshots: p99, without: without.p99 };
}
