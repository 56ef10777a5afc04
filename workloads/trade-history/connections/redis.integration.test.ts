import { systemClock } from '@sluice/runtime/clock';
import { expect, onTestFinished, test } from 'vitest';
import { unusualRedisServers } from '../../../test-harness/servers/redis.ts';
import { Redis } from './redis.ts';

test.for(Object.entries(unusualRedisServers))('the history reads a stream from %s', async ([, start]) => {
  const { url, stop } = await start();
  onTestFinished(stop);
  const redis = new Redis({ url }, systemClock);
  onTestFinished(() => redis.close());
  await redis.send(['XADD', 'trades', '1-0', 'trade', '{}']);
  expect(await redis.send(['XRANGE', 'trades', '-', '+'])).toEqual([['1-0', ['trade', '{}']]]);
});
