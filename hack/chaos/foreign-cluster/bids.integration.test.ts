import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { pauseFollower, place, startPods } from '../../../workloads/order-book/members/testing/pods.ts';
import { logProgram } from '../../test/servers/replicated-log.ts';
import { bidsOf } from './bids.ts';

beforeAll(async () => void (await logProgram()), 300_000);

test('the bids include an acknowledged order that a follower has not applied yet', async () => {
  const { members } = await startPods(3);
  const { follower, resume } = pauseFollower(members);
  const send = fetch;
  // The follower catches up only after it has responded to the first request for the depth.
  const spy = vi.spyOn(globalThis, 'fetch').mockImplementation(async (url, init) => {
    const response = await send(url, init);
    if (String(url).includes('/v1/depth')) resume();
    return response;
  });
  onTestFinished(async () => {
    spy.mockRestore();
    resume();
    await Promise.all(members.map((member) => member.stop()));
  });

  await place(follower, 'acknowledged');
  expect(await bidsOf(follower.book.address)).toEqual([['100.00', '0.0010']]);
});
