import { expect, onTestFinished, test } from 'vitest';
import { startRedis } from '../../../../test-harness/servers/redis.ts';
import { leaderAmong, place, startPods } from '../../members/testing/pods.ts';
import { readBatches } from './testing/read-batches.ts';

test('the stream has each acknowledged order once, across a killed leader', async () => {
  const redis = await startRedis();
  const limits = { replicas: 1, maxBytes: 1e8, maxTrades: 1e5, credentialsFile: undefined, caFile: undefined };
  const target = { url: redis.url, subject: 'trades', ...limits };
  const { members } = await startPods(3, { target, eventsSubject: 'events', maxOutboxBytes: 1e8, keepBytes: 1e6 });
  onTestFinished(async () => {
    for (const part of [...members, redis]) await part.stop();
  });
  const first = leaderAmong(members);
  const survivor = members.find((member) => member !== first) ?? first;
  const acknowledged: string[] = [];
  for (let count = 0; count < 40; count++) {
    if (count === 20) await first.server.kill();
    await expect.poll(() => place(survivor, `o${count}`), { timeout: 90_000 }).toMatch(/^\d+$/);
    acknowledged.push(`o${count}`);
  }
  await first.server.start();
  const published = async () =>
    (await readBatches({ url: redis.url, subject: 'events' })).flatMap(({ events }) =>
      events.map(({ order }) => order.clientOrderId),
    );
  await expect.poll(published, { timeout: 90_000 }).toEqual(acknowledged);
});
