import { type Clock, every } from '@sluice/runtime/clock';
import type { Allocator } from '../core/allocator.ts';
import { HEARTBEAT_MS } from '../core/roster.ts';
import type { Driver } from '../ledger/driver.ts';
import type { PeerServer } from './peer-server.ts';

/** Asks the connected replicas for promises whenever this process is the holder. Returns the function that ends this. */
export function startHeartbeats(
  clock: Clock,
  { allocator, driver }: { readonly allocator: Allocator; readonly driver: Driver },
  server: Pick<PeerServer, 'peers' | 'sendHeartbeat'>,
): () => void {
  return every(clock, HEARTBEAT_MS, () => {
    const sentAt = driver.now();
    const heartbeat = allocator.heartbeat(server.peers, sentAt);
    if (heartbeat === undefined) return;
    server.sendHeartbeat({ ...heartbeat, sentAt });
    driver.advance();
  });
}
