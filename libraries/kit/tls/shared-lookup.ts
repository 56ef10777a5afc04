import dns from 'node:dns';
import type { LookupFunction } from 'node:net';
import type { Clock } from '@sluice/runtime/clock';

/** A lookup that has taken longer may have lost its packets, so later callers start their own. */
const SHARE_MS = 500;

interface Pending {
  readonly startMs: number;
  readonly callbacks: Parameters<LookupFunction>[2][];
}

/**
 * Returns a `lookup` function with which concurrent connections to a host share one query. Nothing is cached.
 *
 * Node.js runs two lookups at a time and cannot cancel one, and in a pod each tries several search domains. With a
 * lookup per connection, a burst of connections would time out in that queue, and their retries would keep it full.
 */
export function sharedLookup(clock: Clock): LookupFunction {
  const pending = new Map<string, Pending>();
  return (host, options, callback) => {
    const key = JSON.stringify([host, options]);
    const known = pending.get(key);
    if (known !== undefined && clock.monotonic() - known.startMs < SHARE_MS) {
      known.callbacks.push(callback);
      return;
    }
    const own = { startMs: clock.monotonic(), callbacks: [callback] };
    pending.set(key, own);
    dns.lookup(host, options, (error, address, family) => {
      if (pending.get(key) === own) pending.delete(key);
      for (const waiting of own.callbacks) waiting(error, address, family);
    });
  };
}
