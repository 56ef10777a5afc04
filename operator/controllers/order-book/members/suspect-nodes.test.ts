import { quorumKeys } from '@sluice/contract';
import { type Pod, rfc3339 } from '@sluice/runtime';
import { beforeEach, expect, test } from 'vitest';
import { bookWith, leaseWith, observedWith, planned } from '../testing/plans.ts';

interface Member {
  fsync?: number | string;
  ready?: boolean;
  node?: string;
  exit?: object;
  metadata?: object;
}

let book = bookWith({});
let nowMs = 0;
beforeEach(() => {
  book = bookWith({ replicas: 3 });
  nowMs = Date.UTC(2026, 0, 1);
});

/** Reconciles after `seconds`, and stores the status. Members that are not given are healthy. */
function after(seconds: number, ...given: Member[]) {
  nowMs += seconds * 1_000;
  const all = [0, 1, 2].map((ordinal) => ({
    name: `spot-${ordinal}`,
    node: `node-${ordinal}`,
    fsync: 2,
    ready: true,
    ...given[ordinal],
  }));
  const pods = all.map(({ name, node, ready, exit, metadata }) => ({
    metadata: { name, ...metadata },
    spec: { nodeName: node },
    status: {
      conditions: [{ type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime: rfc3339(nowMs) }],
      initContainerStatuses: [{ ready, lastState: { terminated: exit } }],
    },
  })) as unknown as Pod[];
  const members = all.map(({ name, fsync }) => leaseWith({ [quorumKeys.fsyncMs]: String(fsync) }, name));
  const result = planned(observedWith(book, { pods, members }), nowMs);
  book = { ...book, status: result.status ?? {} };
  const avoided = result.find('Lease', 'spot-leader')?.metadata.annotations?.[quorumKeys.suspects];
  return { ...result, avoided, reason: result.condition('NodeSuspect')?.reason };
}

test('a slow disk is reported with evidence, and its member is avoided for ten minutes after it recovers', () => {
  const { events, avoided, status, requeueAfterMs } = after(0, { fsync: 200 });
  const note = 'Node node-0 may be failing. The fsync latency of spot-0 is 200 ms, against 2 ms on other nodes.';
  expect(events).toContainEqual(expect.objectContaining({ type: 'Warning', reason: 'SlowDisk', note }));
  expect([avoided, requeueAfterMs]).toEqual(['spot-0', 60_000]);
  expect(after(10, { fsync: 210 }).status).toEqual(status);
  after(300, { fsync: 210 });
  expect(after(599)).toMatchObject({ reason: 'SlowDisk', avoided: 'spot-0' });
  expect(after(1)).toMatchObject({ reason: 'NodesHealthy', avoided: undefined });
});

test.for<[string, Member[]]>([
  ['a disk that is slower but fast', [{ fsync: 49 }]],
  ['load on all disks', [{ fsync: 400 }, { fsync: 100 }, { fsync: 90 }]],
  ['one unusually fast disk', [{ fsync: 80 }, { fsync: 80 }]],
  ['a member without a comparison', [{ fsync: 400 }, { fsync: '' }, { fsync: 'x' }]],
  ['the report of a previous pod', [{ fsync: 400, ready: false }]],
  ['a cluster with one node', [{ fsync: 400 }, { node: 'node-0' }, { node: 'node-0' }]],
])('%s is not suspect', ([, members]) => {
  expect(after(0, ...members).reason).toBe('NodesHealthy');
});

test('the suspicion stays with the node when the member moves', () => {
  after(0, { fsync: 200 });
  const { reason, avoided, status } = after(60, { node: 'spare' });
  expect([reason, avoided, status?.suspectNodes?.[0]?.node]).toEqual(['NodesHealthy', undefined, 'node-0']);
});

test.for([
  ['DISK_FAILED', 'DiskErrors'],
  ['DISK_STUCK', 'DiskErrors'],
  ['DAMAGED', 'DiskErrors'],
  ['DISK_FULL', 'NodesHealthy'],
])('an exit with %s means %s until it is ten minutes old', ([code, reason]) => {
  const exit = { exitCode: 1, message: `SLUICE_LOG_${code}: Details.`, finishedAt: rfc3339(nowMs) };
  expect([after(5, { exit }).reason, after(600, { exit }).reason]).toEqual([reason, 'NodesHealthy']);
});

test.for<[string, number, Member[], string]>([
  ['of one member', 30, [{ ready: false }], 'ReadinessFlapping'],
  ['over a long time', 200, [{ ready: false }], 'NodesHealthy'],
  ['of several members', 30, [{ ready: false }, { ready: false }], 'NodesHealthy'],
  ['by deletion', 30, [{ ready: false, metadata: { deletionTimestamp: 'now' } }], 'NodesHealthy'],
  ['from lack of memory', 30, [{ ready: false, exit: { exitCode: 137, reason: 'OOMKilled' } }], 'NodesHealthy'],
])('three readiness losses %s', ([, seconds, members, expected]) => {
  const reasons = [1, 2, 3].map(() => {
    after(seconds);
    return after(seconds, ...members).reason;
  });
  expect(reasons).toEqual(['NodesHealthy', 'NodesHealthy', expected]);
});
