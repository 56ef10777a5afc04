import { randomUUID } from 'node:crypto';
import { createClient } from '@redis/client';
import { LedgerConflict, type OutsideStore } from './ledger.ts';
import { recordFrom, recordText } from './record-json.ts';
import { Sessions } from './sessions.ts';

export interface RedisStoreOptions {
  /** `redis://user:password@host:6379`, or `rediss:` for TLS. Asked before each call. */
  readonly url: () => Promise<string>;
  /** Certificates to trust instead of the system's (PEM). */
  readonly ca: () => Promise<string | undefined>;
  readonly name: string;
}

const TIMEOUT_MS = 5_000;
/** One after the other, and nothing between them: that is the compare-and-swap. */
const WRITE = `
local now = redis.call('HMGET', KEYS[1], 'id', 'version')
if now[1] ~= ARGV[1] or now[2] ~= ARGV[2] then return false end
local version = redis.call('HINCRBY', KEYS[1], 'version', 1)
redis.call('HSET', KEYS[1], 'record', ARGV[3])
return tostring(version)`;
const MAKE = `
if redis.call('EXISTS', KEYS[1]) == 1 then return false end
redis.call('HSET', KEYS[1], 'id', ARGV[1], 'version', '1', 'record', ARGV[2])
return 'made'`;

/**
 * A ledger in a hash of Redis. With the persistence that is usual there, the last second may be gone after a crash: the replicas find that out
 * and hand out no numbers until somebody raises the ledger.
 */
export function createRedisStore({ url, ca, name }: RedisStoreOptions): OutsideStore {
  const key = `sluice:ledger:${name}`;
  const clients = new Sessions(
    url,
    (address) => connect(address, ca),
    (client) => void client.then((one) => one.destroy()).catch(() => undefined),
  );

  async function send(...words: string[]): Promise<unknown> {
    try {
      // One that was idle for long, or broke, is not worth a try.
      if (!(await clients.get()).isReady) clients.close();
      return await (await clients.get()).sendCommand(words);
    } catch (error) {
      // The next call begins with a connection of its own: this one may lead to a former primary.
      clients.close();
      throw error;
    }
  }

  return {
    async read() {
      const [id, version, record] = (await send('HMGET', key, 'id', 'version', 'record')) as (string | null)[];
      return id && version && record ? { id, version, record: recordFrom(record) } : undefined;
    },
    async make(record) {
      if ((await send('EVAL', MAKE, '1', key, randomUUID(), recordText(record))) === null) {
        throw new LedgerConflict(`there is a ledger named ${name} already`);
      }
    },
    async write(record, over) {
      const version = await send('EVAL', WRITE, '1', key, over.id, over.version, recordText(record));
      if (typeof version !== 'string') throw new LedgerConflict(`the ledger is no longer at version ${over.version}`);
      return version;
    },
    close: async () => clients.close(),
  };
}

async function connect(address: string, ca: RedisStoreOptions['ca']) {
  if (!/^rediss?:/.test(address)) {
    throw new Error(
      'the address must be redis:// or rediss:// and lead to the primary: Sentinel and Cluster are not supported',
    );
  }
  const trusted = await ca();
  const isSecure = address.startsWith('rediss:');
  const client = createClient({
    url: address,
    name: 'sluice-counter',
    disableOfflineQueue: true,
    socket: {
      reconnectStrategy: false,
      connectTimeout: TIMEOUT_MS,
      socketTimeout: TIMEOUT_MS,
      ...(isSecure && { tls: true, ...(trusted !== undefined && { ca: trusted }) }),
    },
  });
  // Calls that are under way are told by themselves.
  client.on('error', () => undefined);
  await client.connect();
  return client;
}
