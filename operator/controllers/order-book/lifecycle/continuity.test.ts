import { bookRequests } from '@sluice/contract';
import { Lease } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { followLeaseTimeline } from '../../../../workloads/order-book/service/lease-timeline.ts';
import { silentLog } from '../testing/sites/process.ts';
import { followRemedy } from '../testing/sites/remedies.ts';
import { startSites } from '../testing/sites/scenario.ts';

// The client's record fails each of these tests if an ID is issued twice, or if a payout is repeated or traded.

const ACCEPT = bookRequests.keyOf('acceptDataLoss');

test('a restore to a new book issues no ID again, and repeats no payout', async () => {
  const { east, act, serves, wait } = await startSites({ hasBalances: true });
  await wait(40);
  await act(east, 'restore to a new book of the same name', 0.5);
  await wait(5);
  await serves(east);
  await wait(40);
  expect(east.book?.status?.recovery?.phase).toBe('Completed');
});

test.for(['change the backup prefix', 'remove spec.backup'] as const)(
  'after "%s", the former target is not offered, and its restore repeats no payout',
  async (change) => {
    const { user, east, act, reaches, serves, wait } = await startSites({ hasBalances: true });
    await wait(40);
    const uid = east.book?.metadata.uid ?? '';
    await act(east, change);
    await wait(60);
    east.rebuild();
    await user.reapply(east, (spec) => ({ ...spec, backup: user.backup }));
    await reaches(east, 'EarlierHistory');
    await wait(90);
    expect(east.condition('Ready')?.message).toContain('has moved to another target');
    expect(east.condition('Ready')?.message).not.toContain('=restore/');
    await user.restoreAsNewBook(east, { uid });
    await reaches(east, 'EarlierHistory');
    await user.annotate(east, { [bookRequests.keyOf('earlierHistory')]: `new/${uid}` });
    await serves(east);
    await wait(40);
    expect(east.kubelet.members[0]?.volume.log?.exchange.blocked.size).toBeGreaterThan(0);
  },
);

test('a target to which the book has returned is offered again', async () => {
  const { user, east, act, offersRestore, wait } = await startSites({ hasBalances: true });
  await act(east, 'change the backup prefix');
  await wait(40);
  await act(east, 'set spec.backup back');
  await wait(60);
  east.rebuild();
  await user.reapply(east);
  await offersRestore(east);
});

test('a loss that the backups can repair is neither offered nor accepted', async () => {
  const { user, east, act, reaches, serves, wait } = await startSites({ hasBalances: true });
  await wait(40);
  await act(east, 'lose a volume');
  await reaches(east, 'DataLost');
  expect(east.condition('Ready')?.message).not.toContain(ACCEPT);
  await user.annotate(east, { [ACCEPT]: `1-${east.book?.status?.sequence}` });
  await wait(30);
  expect(east.condition('Ready')?.reason).toBe('DataLost');
  await followRemedy(user, east);
  await serves(east);
  await wait(40);
});

test.for([
  [1, 'lose a volume', 'DataLost'],
  [3, 'lose two volumes', 'QuorumLost'],
] as const)('an accepted loss of a book with %i members skips IDs', async ([replicas, fault, reason]) => {
  const { user, east, act, until, reaches, serves, wait } = await startSites({ replicas });
  await act(east, 'remove spec.backup');
  await wait(30);
  await act(east, fault);
  await reaches(east, reason);
  await until(() => east.condition('Ready')?.message.includes(ACCEPT) === true);
  await followRemedy(user, east);
  await serves(east);
  expect(east.kubelet.members.find(({ leads }) => leads)?.volume.log?.base).toBeGreaterThan(1e10);
});

test('a promoted book that is deleted and applied again keeps the timeline of its clients', async () => {
  const { east, west, act, createStandby, switchOver, serves, wait } = await startSites();
  await createStandby();
  for (const [from, to] of [
    [east, west],
    [west, east],
  ] as const) {
    const timeline = (): number => {
      const { leaseTimeline, onLeaderLease } = followLeaseTimeline(
        { text: undefined, set: async () => undefined },
        silentLog,
      );
      onLeaderLease(to.model.peek(Lease, { ...to.key, name: 'spot-leader' }) ?? expect.unreachable());
      return leaseTimeline();
    };
    await switchOver(from);
    const before = timeline();
    await act(to, 'delete and reapply');
    await serves(to);
    expect(timeline()).toBe(before);
    await wait(60);
  }
});
