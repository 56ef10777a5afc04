import { afterEach, beforeAll, expect, test } from 'vitest';
import { type LogServerOptions, logProgram, startLog } from '../../../../test-harness/servers/replicated-log.ts';
import type { LogStatus } from './protocol.ts';
import { join, leaderOf, Member, startMembers, untilAllVote } from './testing/member.ts';
import { until } from './testing/until.ts';

// Recovery from a lost quorum, with real Raft sidecars on loopback.

const SMALL = { segmentMiB: 1, flags: ['--trailing', '2'] };

let members: Member[] = [];
beforeAll(async () => void (await logProgram()), 300_000);
afterEach(async () => {
  await Promise.all(members.splice(0).map((member) => member.stop()));
});

async function startGroup(options: Partial<LogServerOptions> = SMALL): Promise<[Member, Member, Member]> {
  const started = await startMembers(options);
  members = [...started];
  return started;
}

async function startEmpty(name: string): Promise<Member> {
  const member = new Member(await startLog({ name, ...SMALL }));
  members.push(member);
  return member;
}

function statusOf(member: Member): Promise<LogStatus> {
  return until('the sidecar responds', () => member.log.ask({ do: 'status' }).catch(() => undefined));
}

async function requestRecovery(member: Member): Promise<void> {
  await until('the member knows no leader', async () => (await statusOf(member)).leader === '');
  await member.log.ask({ do: 'recover', member: await member.id() });
}

async function recover(member: Member): Promise<void> {
  await requestRecovery(member);
  await until('the member leads in a new term', () => member.log.role.term > 1_000_000 && member.notebook.isLeading);
}

async function expectTexts(group: readonly Member[], texts: readonly string[]): Promise<void> {
  for (const { notebook } of group) {
    await until('a member has the last batch', () => notebook.texts.at(-1) === texts.at(-1));
    expect(notebook.texts).toEqual(texts);
  }
}

test('three members, two volumes lost: the survivor keeps its snapshot and log, and empty members join it', async () => {
  const [first, second, survivor] = await startGroup();
  const acknowledged = ['one', 'two', 'three', 'four'];
  for (const text of acknowledged) await first.write(text);
  await expectTexts([survivor], acknowledged);
  await survivor.log.ask({ do: 'snapshot' });
  // Kill the second member, so that every later write must reach the `survivor` member to be acknowledged.
  await second.server.kill();
  await first.write('five');
  await first.server.kill();
  const { pid } = survivor.server;
  const id = await survivor.id();

  await recover(survivor);
  expect(survivor.notebook.texts).toEqual([...acknowledged, 'five']);
  expect(survivor.server.pid).toBe(pid);
  const recovered = await statusOf(survivor);
  expect(recovered.members).toEqual([{ member: id, address: survivor.server.address, votes: true }]);

  await survivor.log.ask({ do: 'recover', member: id });
  expect(await statusOf(survivor)).toMatchObject({ role: 'Leader', term: recovered.term, last: recovered.last });

  const added = await Promise.all([startEmpty('book-0'), startEmpty('book-1')]);
  for (const member of added) await join(survivor, member);
  await untilAllVote([survivor, ...added].map(({ log }) => log));
  await survivor.write('six');
  await survivor.server.kill();
  await (await leaderOf(added)).write('seven');
  await expectTexts(added, [...acknowledged, 'five', 'six', 'seven']);
});

test('a survivor with a longer but conflicting log ranks lower, and rejoins with its ID and volume', async () => {
  const [deposed, second, third] = await startGroup({ segmentMiB: 1 });
  await deposed.write('one');
  await expectTexts([second, third], ['one']);
  const { last } = await statusOf(deposed);
  // Write without waiting for the processes to exit, because the leader soon steps down without its followers.
  const killed = Promise.all([second.server.kill(), third.server.kill()]);
  for (let count = 0; count < 8; count++) deposed.write('never committed').catch(() => undefined);
  await killed;
  await until('the leader has stored them', async () => (await statusOf(deposed)).last >= last + 8);
  await deposed.server.kill();
  await Promise.all([second.server.start(), third.server.start()]);
  const best = await leaderOf([second, third]);
  await best.write('two');
  await (best === second ? third : second).server.kill();
  await until('the leader steps down', async () => (await statusOf(best)).leader === '');
  const ahead = await statusOf(best);
  await recover(best);
  await deposed.server.start();
  const behind = await statusOf(deposed);
  expect(behind.last).toBeGreaterThan(ahead.last);
  expect(behind.lastTerm).toBeLessThan(ahead.lastTerm);

  await join(best, deposed);
  await best.write('three');
  await expectTexts([best, deposed], ['one', 'two', 'three']);
  expect(await deposed.id()).toBe(behind.member);
});

test('a non-voter recovers although it is killed after the response, and a non-voter with a shorter log rejoins', async () => {
  const [first, survivor, shorter] = await startGroup();
  await first.log.ask({ do: 'demote', member: await survivor.id() });
  await first.log.ask({ do: 'demote', member: await shorter.id() });
  await first.write('one');
  await expectTexts([shorter], ['one']);
  await shorter.server.kill();
  await first.write('two');
  await expectTexts([survivor], ['one', 'two']);
  await first.server.kill();

  await requestRecovery(survivor);
  await survivor.server.kill();
  await Promise.all([survivor.server.start(), shorter.server.start()]);
  await leaderOf([survivor]);
  await join(survivor, shorter);
  await survivor.write('three');
  await expectTexts([survivor, shorter], ['one', 'two', 'three']);
});

test('recovery is refused for another ID, without a log, and while there is a leader', async () => {
  const [first, second] = await startGroup();
  const empty = await startEmpty('book-3');
  const request = async (to: Member, named: Member): Promise<unknown> =>
    to.log.ask({ do: 'recover', member: await named.id() });
  await expect(request(second, first)).rejects.toThrow('SLUICE_LOG_WRONG_MEMBER');
  await expect(request(empty, empty)).rejects.toThrow('SLUICE_LOG_EMPTY');
  expect(await statusOf(empty)).toMatchObject({ last: 0, lastTerm: 0 });
  await expect(request(first, first)).rejects.toThrow('SLUICE_LOG_HAS_LEADER');
  // Check that recovery is also refused by a member that has just restarted and not yet heard from the leader.
  await second.server.kill();
  await second.server.start();
  await expect(request(second, second)).rejects.toThrow('SLUICE_LOG_HAS_LEADER');
  await first.write('one');
  await expectTexts([second], ['one']);
});
