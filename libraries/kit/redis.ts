import type { ClientTlsOptions } from './tls/client-tls.ts';

export interface RedisConnection {
  readonly url: string;
  readonly connectTimeoutMs: number;
  /** Closes a connection that has received nothing for this long. */
  readonly socketTimeoutMs?: number;
  /** Required for a `rediss:` URL. */
  readonly tls: ClientTlsOptions | undefined;
}

/** Returns the options of `@redis/client` for every connection to Redis. */
export function redisClientOptions({ url, connectTimeoutMs, socketTimeoutMs, tls }: RedisConnection) {
  return {
    url,
    // RESP3 needs HELLO, which some servers and proxies lack. Those may also reject CLIENT, so a connection has no name.
    RESP: 2,
    // Redis Enterprise could otherwise move the connection to another address, and extend its timeouts.
    maintNotifications: 'disabled',
    socket: {
      // Each caller checks the stored state when it connects, so the client must not reconnect by itself.
      reconnectStrategy: false,
      connectTimeout: connectTimeoutMs,
      ...(socketTimeoutMs !== undefined && { socketTimeout: socketTimeoutMs }),
      ...(tls !== undefined && { tls: true as const, ...tls }),
    },
  } as const;
}

/**
 * Returns the `maxmemory-policy` with which a Redis server can evict keys that have no expiry. Resolves to undefined if
 * it evicts none, or does not permit INFO.
 */
export async function redisEvictionPolicy(send: (words: string[]) => Promise<unknown>): Promise<string | undefined> {
  const info = String(await send(['INFO', 'memory']).catch(() => ''));
  const hasLimit = /^maxmemory:[1-9]/m.test(info);
  return hasLimit ? /^maxmemory_policy:(allkeys-[a-z]+)/m.exec(info)?.[1] : undefined;
}
