import type { DrainEntry } from '@sluice/api';
import { REVISION_LABEL } from '@sluice/contract';
import { noConnections } from '@sluice/drain';
import type { Pod } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { ignoredSigtermEvents } from '../events.ts';
import { APP_CONTAINER, POD_FINALIZER } from '../names.ts';
import { retire } from './terminating-pods.ts';

const nowMs = Date.parse('2026-01-01T12:00:00Z');
const gone = { live: new Map(), lostNodes: new Set<string>(), nowMs };

function pod(name: string, state: object, ended: boolean): Pod {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      uid: name,
      labels: { [REVISION_LABEL]: 'aa' },
      finalizers: [POD_FINALIZER],
      deletionTimestamp: '2026-01-01T12:05:00Z',
      deletionGracePeriodSeconds: 330,
    },
    status: {
      phase: ended ? 'Failed' : 'Running',
      containerStatuses: [{ name: APP_CONTAINER, ready: true, restartCount: 0, image: '', imageID: '', state }],
    },
  };
}

const revision = (draining: DrainEntry[]) => [
  { hash: 'aa', version: 'v1', image: 'i', weight: 0, replicas: 0, readyReplicas: 0, draining },
];

test('the last count of a pod without a report is kept until the pod is deleted', () => {
  const silent = pod('a', { terminated: { exitCode: 1, finishedAt: '2026-01-01T11:59:59Z' } }, true);
  const first = retire({ ...gone, pods: [silent], revisions: revision([{ pod: 'a', openConnections: 4 }]) });
  const connections = { ...noConnections, unknown: 4, podsWithoutReport: 1 };
  expect(first.entries.get('aa')).toEqual([{ pod: 'a', connections }]);
  expect(first.release).toEqual([silent]);
  const second = retire({ ...gone, pods: [silent], revisions: revision([{ pod: 'a', connections }]) });
  expect(second.entries).toEqual(first.entries);
  const third = retire({ ...gone, pods: [], revisions: revision([{ pod: 'a', connections }]) });
  expect(third.counted.get('aa')).toEqual(connections);
  expect(third.entries.size).toBe(0);
});

test('the open connections of a pod that disappears without terminating count as severed', () => {
  const { counted } = retire({ ...gone, pods: [], revisions: revision([{ pod: 'a', openConnections: 4 }]) });
  expect(counted.get('aa')).toEqual({ ...noConnections, severedByNode: 4, podsWithoutReport: 1 });
});

test('the status lists at most 100 pods, and only listed pods are released', () => {
  const pods = Array.from({ length: 130 }, (_, index) => pod(`p${index}`, { waiting: {} }, true));
  const { entries, release } = retire({ ...gone, pods, revisions: [] });
  expect(entries.get('aa')).toHaveLength(100);
  expect(release.map(({ metadata }) => metadata.name).sort()).toEqual(
    entries
      .get('aa')
      ?.map((one) => one.pod)
      .sort(),
  );
});

test('an evicted pod is counted before it is deleted, and released after', () => {
  const evicted = pod('a', { terminated: { exitCode: 137, finishedAt: '2026-01-01T11:59:59Z' } }, true);
  delete evicted.metadata.deletionTimestamp;
  const planned = retire({ ...gone, pods: [evicted], revisions: [] });
  expect(planned.entries.get('aa')).toHaveLength(1);
  expect([planned.delete.map(({ object }) => object), planned.release]).toEqual([[evicted], []]);
});

test('an app that ignores SIGTERM is named in one event, when its pod is counted', () => {
  const startedAt = '2026-01-01T12:00:00Z';
  const counts = { drained: 0, closedByApp: 0, open: 0, idle: 0, oldestSeconds: 0 };
  const message = JSON.stringify({ sluiceDrain: 1, phase: 'finished', ...counts, startedAt, seconds: 7 });
  const terminated = { exitCode: 137, reason: 'Error', finishedAt: '2026-01-01T12:01:10Z', message };
  const pods = ['a', 'b'].map((name) => pod(name, { terminated }, true));
  const first = retire({ ...gone, pods, revisions: revision([]) });
  expect(ignoredSigtermEvents(first)).toEqual([
    {
      type: 'Warning',
      reason: 'SigtermIgnored',
      action: 'Drain',
      note: 'The app in pod a did not exit on SIGTERM and was killed 63 s after its drain ended. Other pods with the same problem: 1.',
    },
  ]);
  const counted = revision(pods.map(({ metadata: { name } }) => ({ pod: name, connections: noConnections })));
  expect(ignoredSigtermEvents(retire({ ...gone, pods, revisions: counted }))).toEqual([]);
});
