import { pause, systemClock } from '@sluice/runtime/clock';
import { seededRandom } from '@sluice/runtime/testing';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { logProgram } from '../../../../test-harness/servers/replicated-log.ts';
import { LONG_TAG } from '../../../../test-harness/tier.ts';
import { until } from '../../log/replicated/testing/until.ts';
import { startHoldingProxy } from '../testing/holding-proxy.ts';
import { hostOf, leaderAmong, type Member, startPods } from '../testing/pods.ts';

// A partition takes up to half a minute, so each of many followers has its own at the same time.
const PARTITIONS = Number(process.env.PARTITIONS ?? 24);
const MEMBERS = 9;
/** The wait of the manual's retry rule. */
const WAIT_MS = 10_000;
const ORDER = JSON.stringify({ symbol: 'BTC-EUR', side: 'buy', price: '100.00', quantity: '0.001' });

beforeAll(async () => void (await logProgram()), 300_000);

const proxyHostOf = (pod: string, from: string): string => hostOf(pod).replace('127.0.0.', `127.1.${from.at(-1)}.`);

async function openOrders({ book }: Member, account: string): Promise<number> {
  const orders = await until('a member responds to the query', async () => {
    const response = await fetch(`${book.address}/v1/orders`, { headers: { 'sluice-account': account } });
    return ((await response.json()) as { orders?: unknown[] }).orders;
  });
  return orders.length;
}

/** Places one order without a client order ID, and resolves to whether an outcome was unknown. */
async function placeByTheManual(follower: Member, leader: Member, account: string): Promise<boolean> {
  const place = async ({ book }: Member): Promise<string> => {
    const headers = { 'content-type': 'application/json', 'sluice-account': account };
    const response = await fetch(`${book.address}/v1/orders`, { method: 'POST', headers, body: ORDER });
    return ((await response.json()) as { code?: string }).code ?? 'placed';
  };
  let hasSeenUnknown = false;
  for (let outcome = await place(follower); outcome !== 'placed'; outcome = await place(leader)) {
    if (outcome !== 'SLUICE_OUTCOME_UNKNOWN') continue;
    hasSeenUnknown = true;
    await pause(systemClock, WAIT_MS);
    if ((await openOrders(leader, account)) > 0) break;
  }
  return hasSeenUnknown;
}

test('a client that follows the retry rule has one order, although packets to the leader are dropped and then delivered', {
  tags: LONG_TAG,
  timeout: 3_600_000,
}, async () => {
  const { members, peerPort: port } = await startPods(MEMBERS, undefined, undefined, {}, proxyHostOf);
  onTestFinished(async () => void (await Promise.all(members.map((member) => member.stop()))));
  const leader = leaderAmong(members);
  const clients = new Map<string, Promise<boolean>>();
  let started = 0;

  const partitionRepeatedly = async (follower: Member): Promise<void> => {
    const random = seededRandom(follower.ordinal);
    const proxies = await Promise.all(
      members.map(({ name }) =>
        startHoldingProxy({ host: proxyHostOf(name, follower.name), port }, { host: hostOf(name), port }),
      ),
    );
    for (const proxy of proxies) onTestFinished(() => proxy.close());
    while (started < PARTITIONS) {
      const partition = ++started;
      for (const account of ['a', 'b', 'c'].map((client) => `${client}-${partition}`)) {
        const placed = pause(systemClock, 5_000 * random()).then(() => placeByTheManual(follower, leader, account));
        clients.set(account, placed);
      }
      await pause(systemClock, 2_000 * random());
      for (const proxy of proxies) proxy.hold();
      await pause(systemClock, 4_000 + 26_000 * random());
      for (const proxy of proxies) proxy.release();
      console.log(`partition ${partition} of ${PARTITIONS}`);
      await pause(systemClock, 2_000 * random());
    }
  };
  await Promise.all(members.filter((member) => member !== leader).map(partitionRepeatedly));

  const unknown = (await Promise.all(clients.values())).filter(Boolean).length;
  console.log(`${clients.size} clients, of which ${unknown} saw an unknown outcome`);
  const wrong: Record<string, number> = {};
  for (const account of clients.keys()) {
    const orders = await openOrders(leader, account);
    if (orders !== 1) wrong[account] = orders;
  }
  expect(unknown).toBeGreaterThan(0);
  expect(wrong).toEqual({});
});
