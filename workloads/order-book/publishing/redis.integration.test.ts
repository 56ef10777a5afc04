import { describe, expect, onTestFinished, test } from 'vitest';
import { startRedis, unusualRedisServers } from '../../../test-harness/servers/redis.ts';
import { readMessages, withRedis } from './testing/consumer.ts';
import { type BookOptions, BookRig } from './testing/rig.ts';

describe.each(['trades', 'account events'] as const)('%s', (content) => {
  /** Starts Redis with a stream that has `trades` items. */
  async function setUp(trades: number) {
    const { url, stop } = await startRedis(['--appendonly', 'no']);
    onTestFinished(stop);
    const startBook = (options: Partial<BookOptions>) => {
      const book = new BookRig({ url, subject: 'stream', content, segmentBytes: 1 << 20, ...options });
      onTestFinished(() => book.remove());
      return book.start();
    };
    const first = await startBook({ trades });
    await first.published();
    await first.abandon();
    return { url, startBook, send: (...words: string[]) => withRedis(url, (send) => send(words)) };
  }

  test.for(Object.entries(unusualRedisServers))('publishing starts and continues with %s', async ([, start]) => {
    const { url, stop } = await start();
    onTestFinished(stop);
    for (const trades of [2, 3]) {
      const book = new BookRig({ url, subject: 'stream', content, segmentBytes: 1 << 20, trades });
      onTestFinished(() => book.remove());
      await (await book.start()).published();
      expect(book.codes).toEqual(['ok']);
      await book.abandon();
    }
  });

  test('a stream whose entries were deleted continues after its last ID', async () => {
    const { url, startBook, send } = await setUp(10);
    await send('XTRIM', 'stream', 'MAXLEN', '0');
    await (await startBook({ trades: 11 })).published();
    const eleventh = content === 'trades' ? { number: '11' } : { events: [{ order: { clientOrderId: '11' } }] };
    expect(await readMessages(url, 'stream')).toMatchObject([eleventh]);
  });

  test('a policy that can evict the stream is reported, and publishing needs no permission for INFO', async () => {
    const { startBook, send } = await setUp(1);
    const reportedRisk = async (): Promise<unknown> => {
      const book = await startBook({ trades: 1 });
      await expect.poll(() => book.codes).toEqual(['ok']);
      await book.abandon();
      return book.states.find((state) => state.state === 'publishing')?.risk;
    };
    await send('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru');
    expect(await reportedRisk()).toBeUndefined();
    await send('CONFIG', 'SET', 'maxmemory', '1gb');
    expect(await reportedRisk()).toContain('maxmemory-policy allkeys-lru instead of noeviction');
    await send('CONFIG', 'SET', 'maxmemory-policy', 'volatile-lru');
    expect(await reportedRisk()).toBeUndefined();
    await send('ACL', 'SETUSER', 'default', '-info');
    expect(await reportedRisk()).toBeUndefined();
  });

  test('publishing stops at maxmemory, and resumes with a lower stream size', async () => {
    const { startBook, send } = await setUp(25_000);
    await send('CONFIG', 'SET', 'maxmemory', '3mb');
    const blocked = await startBook({ trades: 25_001 });
    await expect.poll(() => blocked.problem).toContain('OOM');
    await blocked.abandon();
    await (await startBook({ trades: 25_001, maxBytes: 23_000, maxTrades: 100 })).published();
  });
});
