import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { dataLossKeys, paddedValue, reportKeys } from '@sluice/contract';
import { Lease } from '@sluice/runtime/kube';
import { createLogger } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { Leases } from '../members/testing/leases.ts';
import { DataGuard, type GuardedStore } from './data-guard.ts';
import { LeaderLease } from './leader-lease.ts';
import { type PodAdmission, podAdmission } from './pod-admission.ts';

const acknowledged = (sequence: number) => ({ [reportKeys.sequence]: paddedValue(BigInt(sequence)) });

async function admitting(
  annotations: Record<string, string> | undefined,
  sequence: number,
  { isUnavailable = false, replicated = false, admission = undefined as PodAdmission | undefined } = {},
) {
  const clock = new VirtualClock();
  const leases = new Leases();
  if (annotations !== undefined) leases.make('spot-leader', annotations);
  leases.isUnavailable = isUnavailable;
  const where = {
    clock,
    client: leases.client,
    log: createLogger('test', 'silent'),
    namespace: 'ns',
    lease: 'spot-leader',
  };
  const guard = await DataGuard.start({ ...where, pod: 'spot-0', admission });
  const member = { id: 'spot-0.a', leads: false, leader: '', others: [], isConnected: true };
  const store = { exchange: { sequence }, log: { failure: undefined }, ...(replicated && { member }) };
  let isAdmitted = false;
  void guard.admit(store as GuardedStore).then(() => {
    isAdmitted = true;
  });
  const admittedAfter = async (ms: number) => {
    await clock.advance(ms);
    return isAdmitted;
  };
  const found = () => leases.annotation('spot-leader', dataLossKeys.found);
  return { where, clock, leases, guard, store, member, admittedAfter, found };
}

test.for([
  ['a new book', {}, 0],
  ['a volume with every reported command', acknowledged(7), 7],
  ['a volume with commands that were not reported yet', acknowledged(7), 9],
] as const)('%s is admitted at once', async ([, annotations, sequence]) => {
  expect(await (await admitting(annotations, sequence)).admittedAfter(0)).toBe(true);
});

test.for([
  ['an empty volume', acknowledged(7), 0],
  ['an older copy of the volume', acknowledged(7), 6],
  ['an empty volume with a recreated Lease', { [dataLossKeys.expectedSequence]: '7' }, 0],
  [
    'a second loss after an accepted one',
    { ...acknowledged(7), [dataLossKeys.acceptedTimeline]: '2', [dataLossKeys.timeline]: '2' },
    0,
  ],
] as const)('%s is not admitted, and the Lease reports why', async ([, annotations, sequence]) => {
  const { admittedAfter, found } = await admitting({ ...annotations }, sequence);
  expect(await admittedAfter(60_000)).toBe(false);
  expect(found()).toBe(`spot-0/${sequence}`);
});

test('an accepted loss admits the volume, and the first report ends the acceptance', async () => {
  const { where, clock, leases, admittedAfter, found } = await admitting(acknowledged(7), 0);
  expect(await admittedAfter(5_000)).toBe(false);
  leases.annotate('spot-leader', dataLossKeys.acceptedTimeline, '2');
  expect(await admittedAfter(5_000)).toBe(true);
  const state = () => ({ sequence: 1, epoch: 1, publication: undefined });
  new LeaderLease({ ...where, identity: 'spot-0', version: '1.0.0', leads: () => true, state }).start();
  await clock.advance(0);
  expect([found(), leases.annotation('spot-leader', dataLossKeys.timeline)]).toEqual([undefined, '2']);
});

test('a follower catches up without an alarm, however far the leader advances', async () => {
  const { leases, store, admittedAfter, found } = await admitting(acknowledged(7), 3, { replicated: true });
  leases.annotate('spot-leader', reportKeys.sequence, paddedValue(900n));
  expect([await admittedAfter(10_000), found()]).toEqual([false, undefined]);
  store.exchange.sequence = 7;
  expect(await admittedAfter(100)).toBe(true);
});

test('a member that is elected with too few commands reports the loss', async () => {
  const { member, admittedAfter, found } = await admitting(acknowledged(7), 3, { replicated: true });
  member.leads = true;
  expect([await admittedAfter(10_000), found()]).toEqual([false, 'spot-0/3']);
});

test('without the API server, an empty volume waits for it', async () => {
  const { leases, admittedAfter } = await admitting({}, 0, { isUnavailable: true });
  expect(await admittedAfter(60_000)).toBe(false);
  leases.isUnavailable = false;
  expect(await admittedAfter(5_000)).toBe(true);
});

test.for([
  [6, 'SLUICE_DATA_LOST'],
  [7, undefined],
] as const)(
  'without the API server, a journal of %i commands serves and is checked later',
  async ([sequence, code]) => {
    const { leases, guard, store, admittedAfter } = await admitting(acknowledged(7), sequence, { isUnavailable: true });
    expect(await admittedAfter(0)).toBe(true);
    store.exchange.sequence = 50;
    leases.isUnavailable = false;
    const lease = await leases.client.get(Lease, { namespace: 'ns', name: 'spot-leader' });
    expect(guard.checkLate(lease as Lease)?.code).toBe(code);
  },
);

const restored = (sequence: number) => ({ ...acknowledged(sequence), [dataLossKeys.leaseUid]: 'uid-of-the-original' });

test.for([
  ['a volume that matches its restored Lease', restored(7), 7],
  ['an empty volume of a book that was empty at the backup', restored(0), 0],
  ['an empty volume of a book that was restored without its Lease', { [dataLossKeys.restored]: 'true' }, 0],
] as const)(
  '%s waits for a confirmation, which the first report makes permanent',
  async ([, annotations, sequence]) => {
    const { where, clock, leases, admittedAfter, found } = await admitting({ ...annotations }, sequence);
    expect([await admittedAfter(60_000), found()]).toEqual([false, `spot-0/${sequence}`]);
    leases.annotate('spot-leader', dataLossKeys.confirmedRestore, 'uid-spot-leader');
    expect(await admittedAfter(5_000)).toBe(true);
    const state = () => ({ sequence, epoch: 1, publication: undefined });
    new LeaderLease({ ...where, identity: 'spot-0', version: '1.0.0', leads: () => true, state }).start();
    await clock.advance(0);
    expect(leases.annotation('spot-leader', dataLossKeys.leaseUid)).toBe('uid-spot-leader');
  },
);

test('a pod that is restored before its Lease waits for the Lease', async () => {
  const { leases, admittedAfter } = await admitting(undefined, 7);
  expect(await admittedAfter(60_000)).toBe(false);
  leases.make('spot-leader', acknowledged(7));
  expect(await admittedAfter(5_000)).toBe(true);
});

test('a replicated member that started without the API server exits instead of reporting in a restored Lease', async () => {
  const { leases, guard } = await admitting(restored(7), 7, { isUnavailable: true, replicated: true });
  leases.isUnavailable = false;
  const lease = await leases.client.get(Lease, { namespace: 'ns', name: 'spot-leader' });
  expect(guard.checkLate(lease as Lease)?.message).toContain('restored from a cluster backup');
});

test('a member restored by Velero cannot read its Lease at startup: a new pod waits, and a restarted container serves', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'sluice-guard-'));
  const start = (uid: string, isUnavailable: boolean) => {
    const claims = Buffer.from(JSON.stringify({ 'kubernetes.io': { pod: { uid } } })).toString('base64url');
    writeFileSync(join(folder.path, 'token'), `header.${claims}.signature`);
    const admission = podAdmission(folder.path, join(folder.path, 'token'));
    return admitting(acknowledged(7), 7, { isUnavailable, admission });
  };
  const first = await start('original', false);
  await expect.poll(() => first.admittedAfter(0)).toBe(true);
  expect(await (await start('original', true)).admittedAfter(0)).toBe(true);
  expect(await (await start('restored', true)).admittedAfter(60_000)).toBe(false);
});
