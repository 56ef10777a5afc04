import { join } from 'node:path';
import type { Figures } from '../load/recorder.ts';
import { NO_SNAPSHOTS, runLoad, type Server, startAlone, startThree, warmUp } from '../order-book/binary-servers.ts';
import { type PinnedServer, runBeside, startPinned, startPinnedBook } from '../order-book/pinned-book.ts';
import { type RunTrial, trialOf } from './sustain.ts';

// The servers that run as local processes.

/** Enough that a request rarely waits for a connection. */
export const CONNECTIONS = 256;

/** A running server, and the trials against it. */
export interface Target {
  readonly run: RunTrial;
  stop(): Promise<void>;
}

/** `program` is the load generator, relative to bench/order-book. */
function httpTarget({ port, stop }: PinnedServer, program: string, more: object): Target {
  let trials = 0;
  const run: RunTrial = async (rate, seconds) => {
    // Only the first trial meets a new server. Every trial has a new client.
    const warmUp = ++trials > 1 && { warmUpSeconds: 2 };
    const load = { port, connections: CONNECTIONS, rate, seconds, seed: trials, ...warmUp, ...more };
    return trialOf(await runBeside<Figures>(program, load));
  };
  return { run, stop };
}

export async function startCounter(): Promise<Target> {
  const server = await startPinned(join(import.meta.dirname, '../sequence-counter/server.ts'), ['sluice-token', '']);
  const [, token] = server.greeting.trim().split(' ');
  return httpTarget(server, '../sequence-counter/load.ts', { token });
}

export async function startRest(): Promise<Target> {
  return httpTarget(await startPinnedBook(), 'rest/rest-load.ts', { mix: 'flow' });
}

export type Members = 1 | 3;

function startMembers(members: Members, flags: readonly string[]): Promise<Server> {
  return members === 1 ? startAlone(flags) : startThree(flags);
}

export async function startBinary(members: Members): Promise<Target> {
  const server = await startMembers(members, []);
  await runLoad(server, 0, 1, true);
  const run: RunTrial = async (rate, seconds) => trialOf(await runLoad(server, rate, seconds, true));
  return { run, stop: server.stop };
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
