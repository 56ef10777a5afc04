import { isDeepStrictEqual } from 'node:util';
import type { Redis } from '../connections/redis.ts';
import { parseMessage, type StreamReader } from './reader.ts';

const ENTRIES_PER_READ = 5_000;

type Entry = readonly [id: string, fields: readonly [name: string, text: string]];

export async function openRedisStream(redis: Redis, key: string, number: number): Promise<StreamReader> {
  // XRANGE treats a missing key as an empty stream, which would hide a wrong subject.
  if ((await redis.send(['EXISTS', key])) === 0)
    throw new Error(`Stream ${key} does not exist. The first trade creates it.`);
  const [first] = await redis.send<Entry[]>(['XREVRANGE', key, `${number}-0`, '-', 'COUNT', '1']);
  let previous: Entry | undefined;
  return {
    read: async () => {
      // Each read starts with the last entry of the one before, which shows that the key still holds the same stream.
      const start = (previous ?? first)?.[0] ?? '-';
      const entries = await redis.send<Entry[]>(['XRANGE', key, start, '+', 'COUNT', `${ENTRIES_PER_READ}`]);
      const hasMore = entries.length === ENTRIES_PER_READ;
      if (previous !== undefined && !isDeepStrictEqual(entries.shift(), previous))
        throw new Error(`Stream ${key} lost entries`);
      previous = entries.at(-1) ?? previous;
      return { trades: entries.flatMap(([id, [, text]]) => parseMessage(text, id)), hasMore };
    },
    close: () => redis.close(),
  };
}
