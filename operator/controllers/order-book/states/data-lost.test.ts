import type { OrderBook } from '@sluice/api';
import { bookRequests, dataLossKeys, quorumKeys, reportKeys } from '@sluice/contract';
import type { Lease, PodDisruptionBudget, StatefulSet } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { backup, bookWith, leaderLease, leaseWith, observedWith, planned } from '../testing/plans.ts';

const accepting = (book: OrderBook, value: string, key = bookRequests.keyOf('acceptDataLoss')): OrderBook => ({
  ...book,
  metadata: { ...book.metadata, annotations: { [key]: value } },
});

function seen(book: OrderBook, lease: Lease | undefined, members: readonly Lease[] = []) {
  const result = planned(observedWith(book, { lease, members }), Date.UTC(2027, 0));
  const told = result.find<Lease>('Lease', 'spot-leader')?.metadata.annotations ?? {};
  return {
    ...result,
    ready: result.condition('Ready'),
    told,
    accepted: [told[dataLossKeys.acceptedTimeline], told[dataLossKeys.survivor]],
  };
}

/**
 * Returns a member's Lease. If `position` is undefined, the member's volume is empty. If it is '', the member still
 * knows a leader.
 */
const member = (id: string, position?: string): Lease =>
  leaseWith(
    {
      [quorumKeys.id]: id,
      [quorumKeys.hasLog]: String(position !== undefined),
      [quorumKeys.logPosition]: position ?? '',
    },
    id.slice(0, id.indexOf('.')),
  );

describe('one member', () => {
  const book = bookWith({});
  const lost = leaderLease(6, { [dataLossKeys.found]: 'spot-0/0' });

  test('a deleted volume stops the book with a condition and a Warning event', () => {
    const { ready, events, status, accepted } = seen(book, lost);
    const message =
      'Volume data-spot-0 is empty, but the order book had reached sequence number 6 or later. To start over with an empty order book, run: kubectl -n ns annotate ob spot sluice.dev/accept-data-loss=1-6 --overwrite';
    expect(ready).toMatchObject({ status: 'False', reason: 'DataLost', message });
    expect(events).toMatchObject([{ type: 'Warning', reason: 'DataLost', note: message }]);
    expect([status?.sequence, accepted]).toEqual(['6', [undefined, undefined]]);
  });

  test('a drain may evict an unready member only while the data is lost', () => {
    const policyWith = (lease: Lease) =>
      seen(book, lease).find<PodDisruptionBudget>('PodDisruptionBudget', 'spot')?.spec;
    expect(policyWith(lost)).toMatchObject({ maxUnavailable: 1, unhealthyPodEvictionPolicy: 'AlwaysAllow' });
    expect(policyWith(leaderLease(6))).toEqual({ maxUnavailable: 1, selector: expect.anything() });
  });

  test('with spec.backup, the message names the lost volume and how to restore', () => {
    const lease = leaderLease(6, { [quorumKeys.voterIds]: '1:spot-0.a' });
    const { ready } = seen(bookWith({ backup }), lease, [member('spot-0.b')]);
    expect(ready?.reason).toBe('DataLost');
    expect(ready?.message).toMatch(
      /data-spot-0 is empty.*spec\.bootstrap\.recovery: \{orderBookName: spot, uid: uid-spot\}/,
    );
  });

  test.for(['', 'true', '1-5', '2-6'])('the annotation value "%s" accepts nothing', (value) => {
    expect(seen(accepting(book, value), lost).accepted).toEqual([undefined, undefined]);
  });

  test('the annotation accepts nothing while no data is missing', () => {
    expect(seen(accepting(book, '1-6'), leaderLease(6)).accepted).toEqual([undefined, undefined]);
  });

  test('accepting a loss starts a timeline with separate backups, and does not apply to a later loss', () => {
    const before = accepting(bookWith({ backup }), '1-6');
    const { accepted, status, find } = seen(before, lost);
    expect([accepted, status?.timeline]).toEqual([['2', undefined], 2]);
    expect(find<StatefulSet>('StatefulSet', 'spot-backup')?.spec?.template.spec?.containers[0]?.env).toContainEqual({
      name: 'SLUICE_BACKUP_UID',
      value: 'uid-spot-2',
    });
    const after = { ...before, ...(status && { status }) };
    const pending = { [dataLossKeys.found]: 'spot-0/0', [dataLossKeys.acceptedTimeline]: '2' };
    expect(seen(after, leaderLease(6, pending)).accepted).toEqual(['2', undefined]);
    const again = seen(after, leaderLease(6, { ...pending, [dataLossKeys.timeline]: '2' }));
    expect([again.ready?.reason, again.accepted]).toEqual(['DataLost', [undefined, undefined]]);
  });

  test('a recreated Lease gets the last acknowledged sequence number', () => {
    const served = { ...book, status: { sequence: '6' } };
    const wanted = { [quorumKeys.wanted]: '1' };
    expect(seen(served, undefined).told).toEqual({ ...wanted, [dataLossKeys.expectedSequence]: '6' });
    expect(seen(served, leaderLease(6)).told).toEqual(wanted);
  });

  test('a stopped book does not hibernate', () => {
    const idle = leaderLease(6, { [dataLossKeys.found]: 'spot-0/0', [reportKeys.activeAt]: '2026-01-01T00:00:00Z' });
    const { find } = seen(bookWith({ hibernation: { afterIdleSeconds: 60 } }), idle);
    expect(find<StatefulSet>('StatefulSet', 'spot')?.spec?.replicas).toBe(1);
  });
});

describe('several members', () => {
  const votersOf = (count: number, more: Record<string, string> = {}) =>
    leaderLease(40, {
      [quorumKeys.voterIds]: `1:${Array.from({ length: count }, (_, at) => `spot-${at}.a`)}`,
      ...more,
    });
  const three = bookWith({ replicas: 3 });
  const twoLost = [member('spot-0.b'), member('spot-1.a', '3/41'), member('spot-2.b')];

  test('two of three volumes lost: QuorumLost, and an explicit recovery from the survivor', () => {
    const { ready, events } = seen(three, votersOf(3), twoLost);
    expect(ready?.message).toMatch(
      /^2 of 3 voting members lost their volumes \(data-spot-0, data-spot-2\)\. To continue from spot-1, .*=1-40 /,
    );
    expect(events).toMatchObject([{ type: 'Warning', reason: 'QuorumLost' }]);
    expect(seen(accepting(three, '1-40'), votersOf(3), twoLost).accepted).toEqual(['2', 'spot-1.a']);
  });

  test('one lost volume is not a data loss', () => {
    const members = [member('spot-0.b'), member('spot-1.a', '3/41'), member('spot-2.a', '3/41')];
    expect(seen(accepting(three, '1-40'), votersOf(3), members).ready?.reason).toBe('Progressing');
  });

  test('a second loss while the first member is still copying counts both', () => {
    const members = [member('spot-0.b', '3/12'), member('spot-1.a', '3/41'), member('spot-2.b')];
    expect(seen(accepting(three, '1-40'), votersOf(3), members).accepted).toEqual(['2', 'spot-1.a']);
  });

  test.for([
    ['3/50', '4/45', 'spot-4.a'],
    ['4/100', '4/99', 'spot-3.a'],
    ['4/100', '', undefined],
  ] as const)('of survivors at %s and "%s", %s continues', ([one, other, survivor]) => {
    const members = [
      member('spot-0.b'),
      member('spot-1.b'),
      member('spot-2.b'),
      member('spot-3.a', one),
      member('spot-4.a', other),
    ];
    expect(seen(accepting(bookWith({ replicas: 5 }), '1-40'), votersOf(5), members).accepted[1]).toBe(survivor);
  });

  test('losing the chosen survivor needs a new decision', () => {
    const lease = votersOf(3, { [dataLossKeys.acceptedTimeline]: '2', [dataLossKeys.survivor]: 'spot-1.a' });
    const { ready, accepted } = seen(
      accepting(three, '1-40'),
      lease,
      ['spot-0.b', 'spot-1.b', 'spot-2.b'].map((id) => member(id)),
    );
    expect([ready?.reason, accepted]).toEqual(['DataLost', [undefined, undefined]]);
  });

  test('the voters of an earlier timeline are ignored', () => {
    expect(seen(three, votersOf(3, { [dataLossKeys.timeline]: '2' }), twoLost).ready?.reason).toBe('Progressing');
  });
});

describe('after a cluster restore', () => {
  const book = bookWith({ backup });
  const leaseAt = (found: number, leaseUid = 'original'): Lease => {
    const lease = leaderLease(6, {
      [dataLossKeys.leaseUid]: leaseUid,
      [dataLossKeys.history]: 'old-uid-2',
      [dataLossKeys.found]: `spot-0/${found}`,
    });
    return { ...lease, metadata: { ...lease.metadata, uid: 'copy' } };
  };

  test.for([
    [0, 'DataLost'],
    [6, 'RestoreUnverified'],
    [9, 'RestoreUnverified'],
  ] as const)('a volume with %i commands reports %s and the backups of the original', ([found, reason]) => {
    const { ready, told, condition } = seen(book, leaseAt(found));
    expect([ready?.reason, condition('Stalled')?.reason]).toEqual([reason, reason]);
    expect(ready?.message).toMatch(/uid: old-uid-2\}.*accept-data-loss=1-6-copy /);
    expect(told).toMatchObject({ [dataLossKeys.history]: 'old-uid-2' });
  });

  test('the history is recorded once a leader has reported in the Lease', () => {
    expect(seen(book, leaseAt(0, 'copy')).told).toMatchObject({ [dataLossKeys.history]: 'uid-spot' });
  });

  test.for([
    ['1-6-copy', 9, 'copy'],
    ['1-6-earlier', 9, undefined],
    ['1-6-copy', 5, undefined],
  ] as const)('the confirmation %s of a volume with %i commands confirms %s', ([value, found, uid]) => {
    const { told, status } = seen(accepting(book, value, bookRequests.keyOf('confirmRestore')), leaseAt(found));
    expect([told[dataLossKeys.confirmedRestore], status?.timeline]).toEqual([uid, undefined]);
  });

  test('only a stale confirmation is reported as ignored', () => {
    const answerTo = (value: string) =>
      seen(accepting(book, value, bookRequests.keyOf('confirmRestore')), leaseAt(9)).condition('RequestUnfulfilled');
    expect(answerTo('1-6-earlier')?.message).toContain('does not name the current restore');
    expect(answerTo('1-6-copy')).toBeUndefined();
  });

  test('accepting the loss starts a timeline', () => {
    expect(seen(accepting(book, '1-6-copy'), leaseAt(6)).accepted).toEqual(['2', undefined]);
  });

  test('a book that Velero restored without its Lease is marked until a leader reports', () => {
    const labeled = { ...book, metadata: { ...book.metadata, labels: { 'velero.io/restore-name': 'shop' } } };
    expect(seen(labeled, undefined).told).toMatchObject({ [dataLossKeys.restored]: 'true' });
    expect(seen(labeled, leaderLease(0)).told[dataLossKeys.restored]).toBeUndefined();
  });
});
