import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { logProgram } from '../../../../test-harness/servers/replicated-log.ts';
import { LONG_TAG } from '../../../../test-harness/tier.ts';
import { MemberKeys } from '../../members/keys.ts';
import { leaderOf, type Member, startMembers } from './testing/member.ts';
import { until } from './testing/until.ts';

beforeAll(async () => void (await logProgram()), 300_000);

const statusOf = (member: Member) => member.log.ask({ do: 'status' });

async function start(roundTripMs: number) {
  const folder = await mkdtemp(join(tmpdir(), 'sluice-distance-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  // With TLS, a new connection takes three round trips. One key serves all members.
  new MemberKeys(folder, 'book').use([]);
  const flags = ['--cert', join(folder, 'tls.crt'), '--key', join(folder, 'tls.key'), '--pins', join(folder, 'pins')];
  const members = await startMembers({ segmentMiB: 4, roundTripMs, flags });
  onTestFinished(async () => void (await Promise.all(members.map((member) => member.stop()))));
  await until('every member has measured the round trip', async () =>
    (await Promise.all(members.map(statusOf))).every((status) => (status?.roundTripMicros ?? 0) > 0),
  );
  return members;
}

/** Returns the number of elections that each switchover took, or its error. The leader writes throughout. */
async function switchOver(members: readonly Member[], times: number) {
  const outcomes: unknown[] = [];
  while (outcomes.length < times) {
    const leader = await leaderOf(members);
    const next = members[(members.indexOf(leader) + 1) % members.length] ?? leader;
    const { term = 0 } = (await statusOf(leader)) ?? {};
    const writes = setInterval(() => leader.write('load').catch(() => undefined), 100);
    const error = await leader.log.ask({ do: 'transfer', member: await next.id() }).catch(String);
    clearInterval(writes);
    await until('a new leader commits', async () => {
      const now = await leaderOf(members);
      return (
        (now !== leader || error !== undefined) &&
        now.write('after').then(
          () => true,
          () => false,
        )
      );
    });
    const now = await leaderOf(members);
    outcomes.push(error ?? (now === next ? ((await statusOf(now))?.term ?? 0) - term : 'another leader'));
  }
  return outcomes;
}

test('at a round trip of 250 ms, a switchover takes one election', { timeout: 120_000 }, async () => {
  expect(await switchOver(await start(250), 2)).toEqual([1, 1]);
});

test.for([250, 400])(
  '16 switchovers at a round trip of %d ms take one election each',
  { timeout: 300_000, tags: [LONG_TAG] },
  async (ms) => {
    expect(await switchOver(await start(ms), 16)).toEqual(Array(16).fill(1));
  },
);

test('at a round trip of 250 ms, a hung leader is replaced in one election', {
  timeout: 120_000,
  tags: [LONG_TAG],
}, async () => {
  const [leader, ...followers] = await start(250);
  const { term = 0 } = (await statusOf(leader)) ?? {};
  process.kill(leader.server.pid, 'SIGSTOP');
  const next = await leaderOf(followers).finally(() => process.kill(leader.server.pid, 'SIGCONT'));
  expect(await statusOf(next)).toMatchObject({ term: term + 1 });
});
