import type { Clock } from '@sluice/runtime/clock';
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
  let cancel = clock.setTimer(HEARTBEAT_MS, beat);
  function beat(): void {
    cancel = clock.setTimer(HEARTBEAT_MS, beat);
    const sentAt = driver.now();
    const heartbeat = allocator.heartbeat(server.peers, sentAt);
    if (heartbeat === undefined) return;
    server.sendHeartbeat({ ...heartbeat, sentAt });
    driver.advance();
  }
  return () => cancel();
}
