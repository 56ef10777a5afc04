import { createClient } from '@redis/client';
import { clientTlsOptions, redisClientOptions, redisEvictionPolicy } from '@sluice/kit';
import {
  BROKER_TIMEOUT_MS,
  type BrokerAccess,
  type BrokerOptions,
  type BrokerSession,
  createAppendQueue,
  foreignStream,
  loginOf,
  untilChanged,
} from './broker.ts';
import { NO_LIMIT } from './size-limit.ts';

/** The start of a script that fails unless the stream ends at the ID in ARGV[1]. XADD alone would allow gaps. */
const REQUIRE_LAST_ID = `
local last = '0-0'
if redis.call('EXISTS', KEYS[1]) == 1 then
  local info = redis.call('XINFO', 'STREAM', KEYS[1])
  for i = 1, #info, 2 do
    if info[i] == 'last-generated-id' then last = info[i + 1] end
  end
end
if last ~= ARGV[1] then return redis.error_reply('STREAM ends at ' .. last .. ', not at ' .. ARGV[1]) end
`;

// In the following scripts, ARGV[2] is the new last ID and ARGV[3] the retention limit. The entries follow.

const APPEND_TRADES = `
local before = string.match(ARGV[2], '^%d+') - #ARGV
for i = 4, #ARGV do
  redis.call('XADD', KEYS[1], 'MAXLEN', '~', ARGV[3], string.format('%.0f-0', before + i), 'trade', ARGV[i])
end`;
const SKIP_TRADES = `redis.call('XSETID', KEYS[1], ARGV[2])`;
const APPEND_EVENTS = `redis.call('XADD', KEYS[1], ARGV[2], 'batch', ARGV[4])`;

/** A trim does a bounded amount of work, and returns 0 if there is no more to do. */
const TRIM_TRADES = `
-- An ACL may deny XTRIM, which publishing does not otherwise need.
return tonumber(redis.pcall('XTRIM', KEYS[1], 'MAXLEN', '~', ARGV[3])) or 0`;
const TRIM_EVENTS = `
local lowest = string.match(ARGV[2], '%d+$') - ARGV[3]
for i = 1, 10000 do
  local oldest = redis.call('XRANGE', KEYS[1], '-', '+', 'COUNT', 1)[1]
  if not oldest or tonumber(string.match(oldest[1], '%d+$')) >= lowest then return 0 end
  redis.call('XDEL', KEYS[1], oldest[1])
end
return 1`;

type Send = (words: string[]) => Promise<unknown>;

type Entry = readonly [id: string, fields: readonly [name: string, text: string]];

interface StreamInfo {
  readonly lastId: string;
  readonly lastEntry: Entry | null;
}

export async function connectRedis(options: BrokerOptions, signal: AbortSignal): Promise<BrokerSession> {
  const client = createClient(clientOptions(options));
  const closed = new Promise<void>((resolve) => {
    client.on('error', () => resolve());
    client.on('end', () => resolve());
  });
  const close = async (): Promise<void> => {
    if (client.isOpen) client.destroy();
  };
  signal.addEventListener('abort', close);
  try {
    await client.connect();
    return { ...(await openStream((words) => client.sendCommand(words), options, closed)), close };
  } catch (error) {
    await close();
    throw error;
  }
}

export function clientOptions(options: BrokerAccess) {
  const { url, ca, clientCertificate } = options;
  const login = loginOf(options);
  const address = new URL(url);
  address.username = '';
  address.password = '';
  const tls = url.protocol === 'rediss:' ? clientTlsOptions(url, ca, clientCertificate) : undefined;
  return {
    ...redisClientOptions({ url: address.href, connectTimeoutMs: BROKER_TIMEOUT_MS, tls }),
    ...(login !== undefined && { password: login.password, ...(login.user !== '' && { username: login.user }) }),
  };
}

/**
 * An entry is one trade with the ID `<number>-0`, or a batch of events with the ID `<command>-<bytes>`. Batches differ
 * widely in size, so MAXLEN could not bound their stream, and the ID counts the bytes up to its entry instead.
 */
async function openStream(
  send: Send,
  options: BrokerOptions,
  closed: Promise<void>,
): Promise<Omit<BrokerSession, 'close'>> {
  const { subject, content, maxTrades, maxBytes } = options;
  const hasTrades = content === 'trades';
  const exists = (await send(['EXISTS', subject])) === 1;
  const info = exists ? await readStreamInfo(send, subject) : undefined;
  let lastId = info?.lastId ?? '0-0';
  const run = (script: string, id: string, entries: readonly string[] = []): Promise<unknown> => {
    const parameters = [lastId, id, `${hasTrades ? maxTrades : maxBytes}`, ...entries];
    lastId = id;
    return send(['EVAL', REQUIRE_LAST_ID + script, '1', subject, ...parameters]);
  };
  const enqueue = createAppendQueue();
  const policy = await redisEvictionPolicy(send);
  return {
    end: info === undefined ? 0 : endOf(info, options),
    risk: policy && `Redis has maxmemory-policy ${policy} instead of noeviction, and may evict the stream ${subject}.`,
    lost: untilChanged(closed, async () => (await run('return 1', lastId)) === 1),
    limit: () => NO_LIMIT,
    // At `maxmemory`, an append fails before it trims. It must not trim first, because Redis lets a script that has
    // already written exceed the limit.
    claim: async () => {
      while ((await run(hasTrades ? TRIM_TRADES : TRIM_EVENTS, lastId)) !== 0);
    },
    append: async (message) => {
      if (!('text' in message)) {
        const entries = message.map((trade) => JSON.stringify(trade));
        await run(APPEND_TRADES, `${message.at(-1)?.number}-0`, entries);
      } else if (hasTrades) {
        await run(SKIP_TRADES, `${message.through}-0`);
      } else {
        await enqueue(() => {
          const bytes = Number(lastId.split('-')[1]) + Buffer.byteLength(message.text);
          return run(APPEND_EVENTS + TRIM_EVENTS, `${message.through}-${bytes}`, [message.text]);
        });
      }
    },
  };
}

async function readStreamInfo(send: Send, key: string): Promise<StreamInfo> {
  // Names and values alternate in the reply.
  const reply = (await send(['XINFO', 'STREAM', key])) as unknown[];
  const field = (name: string): unknown => reply[reply.indexOf(name) + 1];
  return { lastId: field('last-generated-id') as string, lastEntry: field('last-entry') as Entry | null };
}

/** Redis keeps the last ID of a stream even if its entries are deleted. */
function endOf(info: StreamInfo, { subject, content }: BrokerOptions): BrokerSession['end'] {
  const { lastId: id, lastEntry: entry } = info;
  if (content === 'trades' && !id.endsWith('-0')) throw foreignStream(`stream ${subject}`, content);
  if (entry?.[0] !== id) return Number.parseInt(id, 10);
  const [, text] = entry[1];
  return content === 'trades' ? `{"trades":[${text}]}` : text;
}
