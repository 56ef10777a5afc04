import { dataLossKeys, quorumKeys } from '@sluice/contract';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { afterEach, beforeAll, expect, test } from 'vitest';
import { logProgram } from '../../../test-harness/servers/replicated-log.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { until } from '../log/replicated/testing/until.ts';
import { digest } from '../log/snapshot.ts';
import type { BookServiceOptions } from '../service/book-service.ts';
import { DataGuard } from '../service/data-guard.ts';
import { leaderAmong, Member, type Pods, place, startPods } from './testing/pods.ts';

// These tests run real members and Raft sidecars. They write the annotations that the operator writes when a user
// accepts a data loss.

let members: Member[] = [];
beforeAll(async () => void (await logProgram()), 300_000);
afterEach(async () => {
  await Promise.all(members.splice(0).map((member) => member.stop()));
});

/** The check that a member's program runs before it serves. */
function guarded({ leases }: Pick<Pods, 'leases'>): Pick<BookServiceOptions, 'admit'> {
  const where = { client: leases.client, namespace: 'ns', lease: 'spot-leader', pod: 'spot-0' };
  const options = { ...where, clock: systemClock, log: createLogger('test', 'silent') };
  return { admit: async (store) => (await DataGuard.start(options)).admit(store) };
}

/** Restarts these members on empty volumes. `serving` resolves when they serve again. */
async function loseVolumes({ leases, peerPort }: Pods, lost: readonly Member[]) {
  for (const { server } of lost) await server.kill();
  await Promise.all(lost.map((member) => member.stop()));
  const fresh = lost.map(({ ordinal }) => new Member(ordinal, guarded({ leases })));
  for (const member of fresh) members[member.ordinal] = member;
  await Promise.all(fresh.map((member) => member.startServer()));
  const serving = Promise.all(fresh.map((member) => member.startBook(leases, peerPort)));
  await until('they report empty logs', () =>
    fresh.every(({ name }) => leases.annotation(name, quorumKeys.hasLog) === 'false'),
  );
  return { serving };
}

const voters = ({ leases }: Pods): string[] =>
  leases.annotation('spot-leader', quorumKeys.voterIds)?.split(/[:,]/) ?? [];

test('three members, two volumes lost: the chosen survivor continues with its orders, and the others copy them', {
  tags: LONG_TAG,
}, async () => {
  const overrides: Partial<BookServiceOptions> = {};
  const pods = await startPods(3, undefined, undefined, overrides);
  const { leases } = pods;
  Object.assign(overrides, guarded(pods));
  members = [...pods.members];
  const survivor = leaderAmong(members);
  const ids = [await place(survivor, 'one'), await place(survivor, 'two')];
  const { serving } = await loseVolumes(
    pods,
    members.filter((member) => member !== survivor),
  );
  await until(
    'the survivor reports its log position',
    () => leases.annotation(survivor.name, quorumKeys.logPosition) !== '',
  );
  expect(survivor.book.store.member?.leads).toBe(false);

  leases.annotate('spot-leader', dataLossKeys.survivor, leases.annotation(survivor.name, quorumKeys.id) ?? '');
  leases.annotate('spot-leader', dataLossKeys.acceptedTimeline, '2');
  await until('the survivor asks for a restart', () => survivor.book.store.log.failure);
  await survivor.stopBook();
  await survivor.startBook(leases, pods.peerPort);
  leases.annotate('spot-leader', dataLossKeys.timeline, '2');
  await serving;
  await until('three members vote on the new timeline', () => voters(pods)[0] === '2' && voters(pods).length === 4);
  const other = members.find((member) => member !== survivor) as Member;
  expect([await place(other, 'one'), await place(other, 'two')]).toEqual(ids);
  expect(Number(await place(other, 'three'))).toBeGreaterThan(Number(ids[1]) + 1e10);
  await until(
    'all have the same state',
    () => new Set(members.map(({ book }) => digest(book.store.exchange))).size === 1,
  );
});

test('a single member on an empty volume starts a new log only after the loss is accepted', async () => {
  const pods = await startPods(1);
  const { leases } = pods;
  members = [...pods.members];
  const first = leases.annotation('spot-leader', quorumKeys.first);
  const { serving } = await loseVolumes(pods, [...members]);
  expect(leases.annotation('spot-leader', quorumKeys.first)).toBe(first);
  leases.annotate('spot-leader', dataLossKeys.acceptedTimeline, '2');
  await serving;
  expect(leases.annotation('spot-leader', quorumKeys.first)).toBe(leases.annotation('spot-0', quorumKeys.id));
  expect(leases.annotation('spot-leader', quorumKeys.first)).not.toBe(first);
  await until('the symbol is listed', () => (members[0]?.book.store.exchange.markets.size ?? 0) > 0);
  expect(Number(await place(leaderAmong(members), 'one'))).toBeGreaterThan(1e10);
});
