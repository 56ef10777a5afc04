import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { ClientRequest } from 'node:http';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { pauseFollower, place, startPods } from '../../../workloads/order-book/members/testing/pods.ts';
import { logProgram } from '../../test/servers/replicated-log.ts';
import { LONG_TAG } from '../../test/tier.ts';
import { bidsOf } from './bids.ts';

beforeAll(async () => void (await logProgram()), 300_000);

test('the bids include an acknowledged order that a follower has not applied yet', { tags: LONG_TAG }, async () => {
  const { members } = await startPods(3);
  const { follower, resume } = pauseFollower(members);
  // The follower catches up only after it has responded to the first request for the depth.
  const onResponse = (message: unknown): void => {
    if ((message as { request: ClientRequest }).request.path.startsWith('/v1/depth')) resume();
  };
  subscribe('http.client.response.finish', onResponse);
  onTestFinished(async () => {
    unsubscribe('http.client.response.finish', onResponse);
    resume();
    await Promise.all(members.map((member) => member.stop()));
  });

  await place(follower, 'acknowledged');
  expect(await bidsOf(follower.book.address)).toEqual([['100.00', '0.0010']]);
});
