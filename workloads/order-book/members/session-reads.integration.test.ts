import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { logProgram } from '../../../test-harness/servers/replicated-log.ts';
import { ask, place } from '../service/testing/book-members.ts';
import { leaderAmong, pauseFollower, startPods } from './testing/pods.ts';

beforeAll(async () => void (await logProgram()), 300_000);

test('a client reads its own write from the lagging follower that forwarded it', async () => {
  const { members } = await startPods(3);
  const { follower, resume } = pauseFollower(members);
  onTestFinished(async () => {
    resume();
    await Promise.all(members.map((member) => member.stop()));
  });

  const placed = await place(follower, 'mine');
  const read = () =>
    ask(follower, `/v1/orders/${placed.body.id}`, { headers: { 'sluice-min-sequence': placed.sequence ?? '' } });
  expect(await read()).toMatchObject({ status: 503, body: { code: 'SLUICE_MEMBER_BEHIND' } });
  expect(placed.sequence).toBe(String(leaderAmong(members).book.store.exchange.sequence));
  const url = `${follower.book.address}/v1/orders/${placed.body.id}`;
  const head = await fetch(url, { method: 'HEAD' });
  expect(head.status).toBe(200);
  expect(Number(head.headers.get('content-length'))).toBe((await (await fetch(url)).text()).length);
  const account = await fetch(`${follower.book.address}/api/v3/account`, { headers: { 'x-mbx-time-unit': 'x' } });
  expect(account.headers.get('sluice-ignored')).toBe('x-mbx-time-unit');

  resume();
  await expect.poll(read, { timeout: 30_000 }).toMatchObject({ status: 200, body: { clientOrderId: 'mine' } });
});
