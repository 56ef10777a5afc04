import type { Socket } from 'node:net';
import { openTunnel } from '@sluice/kit';
import { every, pause } from '@sluice/runtime/clock';
import {
  addressOf,
  ELECTION_MS,
  isReplaced,
  type LeaderRoute,
  leaderOf,
  NoLeaderError,
  RETRY_MS,
} from './leader-route.ts';

/**
 * How long a tunnel for a binary port client stays open to a replaced leader. A request waits less, but here
 * thousands of results may be in flight, and a client that misses one has to determine the outcome itself.
 */
const LAST_RESULTS_MS = 250;

/**
 * Opens a tunnel to the leader for the binary port client at `address`. Rejects with SLUICE_NOT_LEADER if no leader is
 * found within ELECTION_MS. The connection closes when another member becomes the leader.
 */
export async function connectToLeader(route: LeaderRoute, address: string): Promise<Socket> {
  const { clock, keys } = route;
  const until = clock.monotonic() + ELECTION_MS;
  for (let tries = 0; ; tries++) {
    const id = leaderOf(route, tries);
    if (id !== undefined) {
      const socket = await openTunnel(keys, addressOf(id, route), address).catch(() => undefined);
      if (socket !== undefined) return closeOnLeaderChange(route, id, socket);
    }
    if (clock.monotonic() > until) throw new NoLeaderError();
    await pause(clock, RETRY_MS);
  }
}

function closeOnLeaderChange(route: LeaderRoute, id: string, socket: Socket): Socket {
  let checks = 0;
  const stopWatching = every(route.clock, LAST_RESULTS_MS / 2, () => {
    checks = isReplaced(route.member(), id) ? checks + 1 : 0;
    // Close the tunnel only after a slow client has read the buffered results.
    if (checks > 2 && socket.readableLength === 0) socket.destroy();
  });
  return socket.once('close', stopWatching);
}
