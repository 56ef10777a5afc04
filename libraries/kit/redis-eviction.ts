/**
 * Returns the `maxmemory-policy` with which a Redis server can evict keys that have no expiry. Resolves to undefined if
 * it evicts none, or does not permit INFO.
 */
export async function redisEvictionPolicy(send: (words: string[]) => Promise<unknown>): Promise<string | undefined> {
  const info = String(await send(['INFO', 'memory']).catch(() => ''));
  const hasLimit = /^maxmemory:[1-9]/m.test(info);
  return hasLimit ? /^maxmemory_policy:(allkeys-[a-z]+)/m.exec(info)?.[1] : undefined;
}
