import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { logProgram } from '../../../../test-harness/servers/replicated-log.ts';
import { LONG_TAG } from '../../../../test-harness/tier.ts';
import { leaderAmong, pauseFollower, startPods } from '../../members/testing/pods.ts';
import { auth } from '../rest/testing/tokens.ts';
import {
  asAdmin,
  BINANCE_ORDER,
  binance,
  createKey,
  createRootSecret,
  native,
  nativeHeaders,
  ORDER,
  send,
  signed,
} from './testing/signing.ts';

beforeAll(async () => void (await logProgram()), 300_000);

async function start() {
  const { members } = await startPods(3, undefined, undefined, { auth, apiKeySecret: createRootSecret().file });
  onTestFinished(async () => void (await Promise.all(members.map((member) => member.stop()))));
  const leader = leaderAmong(members);
  const follower = members.find((member) => member !== leader) ?? leader;
  return { members, leader, address: follower.book.address };
}

test('a new key works at once on a follower, and a revoked one is refused at once, even if the follower lags', async () => {
  const { members, leader, address } = await start();
  const revoke = (id: string) => asAdmin(`${leader.book.address}/v1/api-keys/${id}`, 'DELETE');
  for (const line of ['GET /v1/symbols', 'GET /v1/status', 'GET /v1/orders', 'DELETE /v1/orders?all=true']) {
    const key = await createKey(address, 'ed25519');
    expect((await native(address, key, line)).status, line).toBe(200);
    await revoke(key.id);
    expect((await native(address, key, line)).status, line).toBe(401);
  }
  expect((await fetch(`${address}/peers/sequence`, { method: 'HEAD' })).status).toBe(404);

  const old = await createKey(address, 'hmac');
  await native(address, old, 'GET /v1/status');
  const { resume } = pauseFollower(members);
  onTestFinished(resume);
  const key = await createKey(address, 'hmac');
  await revoke(old.id);
  expect((await native(address, key, 'POST /v1/orders', ORDER)).status).toBe(201);
  expect((await native(address, old, 'POST /v1/orders', ORDER)).status).toBe(401);
  const lagging = await Promise.all([
    native(address, old, 'GET /v1/orders', undefined, { 'sluice-min-sequence': '1' }),
    send(`${address}/v1/symbols`, { headers: { 'sluice-api-key': old.id } }),
    send(`${address}/v1/symbols`, { headers: { 'sluice-api-key': key.id } }),
  ]);
  expect(lagging.map(({ body }) => body.code)).toEqual(Array(3).fill('SLUICE_MEMBER_BEHIND'));
});

test('an election does not use up the recvWindow of a request that a follower holds', {
  tags: LONG_TAG,
  timeout: 120_000,
}, async () => {
  const { members, leader, address } = await start();
  const key = await createKey(address, 'hmac');
  const order = (id: string, timestamp: number, headers = {}) => {
    const query = signed(key, `${BINANCE_ORDER}&newClientOrderId=${id}&recvWindow=1000&timestamp=${timestamp}`);
    return binance(address, key, 'POST order', query, { headers });
  };
  const before = Date.now() - 2_000;
  expect((await order('stale', before, { 'sluice-received-time': `${before}` })).body.code).toBe(-1021);

  // No leader can be elected while the third member is paused.
  const third = members.find(({ book }) => book !== leader.book && book.address !== address) ?? leader;
  process.kill(third.server.pid, 'SIGSTOP');
  onTestFinished(() => void process.kill(third.server.pid, 'SIGCONT'));
  process.kill(leader.server.pid, 'SIGKILL');
  const sentMs = Date.now();
  const held = Promise.all([
    order('held', sentMs),
    native(address, key, 'GET /v1/status', undefined, nativeHeaders(key, 'GET /v1/status', '', Date.now(), 1_000)),
  ]);
  await expect.poll(Date.now, { timeout: 10_000 }).toBeGreaterThan(sentMs + 1_100);
  process.kill(third.server.pid, 'SIGCONT');
  expect(await held).toMatchObject([{ body: { clientOrderId: 'held', status: 'NEW' } }, { status: 200 }]);
  expect((await native(address, key, 'GET /v1/orders')).body.orders).toHaveLength(1);
});
