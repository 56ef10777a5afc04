import { quorumKeys } from '@sluice/contract';
import { afterEach, beforeAll, expect, test } from 'vitest';
import { logProgram } from '../../../test-harness/servers/replicated-log.ts';
import { untilAllVote } from '../log/replicated/testing/member.ts';
import { until } from '../log/replicated/testing/until.ts';
import { digest } from '../log/snapshot.ts';
import { hostOf, Member, place, startPods } from './testing/pods.ts';

const members: Member[] = [];
beforeAll(async () => void (await logProgram()), 300_000);
afterEach(async () => {
  await Promise.all(members.splice(0).map((member) => member.stop()));
});

test('a scale-out over the volumes of an earlier book of the same name adds only empty volumes', async () => {
  const earlier = await startPods(3);
  const [deleted, ...kept] = earlier.members as [Member, Member, Member];
  for (const id of ['a', 'b', 'c', 'd', 'e']) await place(deleted, id);
  await deleted.stop();
  for (const member of kept) await member.stopBook();
  for (const { server } of kept) await server.kill();
  const retained = kept.map(({ ordinal, directory, server }) =>
    Object.assign(new Member(ordinal, {}, hostOf, directory), { server }),
  );
  members.push(...retained);

  const { leases, members: current, peerPort } = await startPods(1);
  const [leader] = current as [Member];
  members.push(leader);
  await place(leader, 'one');
  leases.annotate('spot-leader', quorumKeys.wanted, '3');
  for (const member of retained) {
    leases.make(member.name);
    await member.server.start();
    member.startBook(leases, peerPort).catch(() => undefined);
  }
  await until('both report a foreign log', () =>
    retained.every(({ name }) => leases.annotation(name, 'sluice.dev/foreign-log') === 'true'),
  );
  expect(retained.map(({ book }) => book)).toEqual([undefined, undefined]);
  expect(await place(leader, 'two')).toMatch(/^\d+$/);

  for (const member of members.splice(0, retained.length)) await member.stop();
  const empty = retained.map(({ ordinal }) => new Member(ordinal));
  members.push(...empty);
  for (const member of empty) await member.startServer();
  await Promise.all(empty.map((member) => member.startBook(leases, peerPort)));
  await untilAllVote([leader, ...empty].map(({ store }) => store?.log));
  expect(leader.store?.log.others.toSorted()).toEqual(empty.map(({ store }) => store?.log.member));
  await until('all have the two orders of the current book', () =>
    empty.every(({ book }) => digest(book.store.exchange) === digest(leader.book.store.exchange)),
  );
  expect(leader.book.store.exchange.orders.open).toBe(2);
});
