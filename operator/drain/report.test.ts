import type { Pod } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { DEADLINE_ANNOTATION } from './names.ts';
import { addOutcomes, ignoredSigtermSeconds, noConnections, outcomesOf, parseDrainReport } from './report.ts';

const report = (phase: string, open = 0, closedByApp = 0) =>
  `${JSON.stringify({ sluiceDrain: 1, phase, drained: 7, closedByApp, open, idle: 0, oldestSeconds: 1.5 })}   \n`;

/** Returns a pod with a drain deadline of 60 s that was deleted at 12:00:00, and whose app exited `seconds` later. */
function endedPod(
  message: string | undefined,
  seconds: number,
  exit: { exitCode?: number; reason?: string } = {},
): Pod {
  const finishedAt = new Date(Date.parse('2026-01-01T12:00:00Z') + seconds * 1000).toISOString();
  const terminated = { exitCode: 0, ...exit, finishedAt, ...(message === undefined ? {} : { message }) };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: 'a',
      annotations: { [DEADLINE_ANNOTATION]: '60' },
      deletionTimestamp: '2026-01-01T12:01:30Z',
      deletionGracePeriodSeconds: 90,
    },
    status: {
      phase: 'Failed',
      containerStatuses: [
        { name: 'app', ready: false, restartCount: 0, image: '', imageID: '', state: { terminated } },
      ],
    },
  };
}

test.each([
  ['all connections drained', report('finished'), 9, {}, { drained: 7 }],
  [
    'the app closed some connections after SIGTERM',
    report('handed', 2, 5),
    9,
    {},
    { drained: 7, closedByApp: 5, unknown: 2 },
  ],
  [
    'SIGTERM killed a gRPC server with open streams',
    report('handed', 2),
    9,
    { exitCode: 143 },
    { drained: 7, severedByApp: 2 },
  ],
  ['the agent saw the deadline pass', report('expired', 3), 62, {}, { drained: 7, severedByDeadline: 3 }],
  [
    'the kubelet killed it at the deadline',
    report('holding', 3),
    60,
    { exitCode: 143 },
    { drained: 7, severedByDeadline: 3 },
  ],
  [
    'SIGKILL during the drain, as in a node shutdown',
    report('holding', 3),
    20,
    { exitCode: 137 },
    { drained: 7, severedByNode: 3 },
  ],
  [
    'SIGTERM during the drain, as in an eviction',
    report('holding', 3),
    20,
    { exitCode: 143 },
    { drained: 7, severedByNode: 3 },
  ],
  ['the app crashed during the drain', report('holding', 3), 20, { exitCode: 1 }, { drained: 7, unknown: 3 }],
  [
    'the app ran out of memory',
    report('holding', 3),
    20,
    { exitCode: 137, reason: 'OOMKilled' },
    { drained: 7, unknown: 3 },
  ],
  ['sockets could not be counted', report('blinded', 3), 61, {}, { drained: 7, unknown: 3 }],
  ['the app wrote its own message', 'panic: no', 20, {}, { unknown: 4, podsWithoutReport: 1 }],
  ['the app wrote JSON of its own', '{"drained":9}', 20, {}, { unknown: 4, podsWithoutReport: 1 }],
  ['no message', undefined, 20, {}, { unknown: 4, podsWithoutReport: 1 }],
  ['it had crashed before it was deleted', undefined, -20, { exitCode: 1 }, {}],
])('%s', (_name, message, seconds, exit, expected) => {
  // Four connections were open when the operator last polled the pod.
  expect(outcomesOf(endedPod(message, seconds, exit), 4)).toEqual({ ...noConnections, ...expected });
});

test('a pod that never started has no connections, and one lost while running counts as severed', () => {
  const pod = endedPod(undefined, 0);
  const state = (value: object): Pod => ({
    ...pod,
    status: {
      containerStatuses: [{ name: 'app', ready: false, restartCount: 0, image: '', imageID: '', state: value }],
    },
  });
  expect(outcomesOf({ ...pod, status: {} }, undefined)).toEqual(noConnections);
  expect(outcomesOf(state({ waiting: { reason: 'ImagePullBackOff' } }), undefined)).toEqual(noConnections);
  expect(outcomesOf(state({ running: {} }), 4)).toEqual({
    ...noConnections,
    severedByNode: 4,
    podsWithoutReport: 1,
  });
});

test('incomplete and invalid reports are ignored', () => {
  expect(parseDrainReport(report('finished'))).toMatchObject({ phase: 'finished', drained: 7 });
  for (const text of [
    '',
    'null',
    '[]',
    report('asleep'),
    report('finished').replace('"sluiceDrain":1', '"sluiceDrain":2'),
    report('finished').replace('7', '-7'),
    report('finished').replace('7', '7.5'),
    report('finished').replace('1.5', '"1.5"'),
    `${report('finished')}and a line of the app`,
  ]) {
    expect(parseDrainReport(text), text).toBeUndefined();
  }
});

/** Returns the report of a drain that started when the pod was deleted and lasted seven seconds. */
const drainedAfterSeven = (phase: string) =>
  JSON.stringify({ ...JSON.parse(report(phase)), startedAt: '2026-01-01T12:00:00Z', seconds: 7 });
const sigkill = { exitCode: 137, reason: 'Error' };

test('an app that is killed long after its drain counts as ignoring SIGTERM', () => {
  expect(ignoredSigtermSeconds(endedPod(drainedAfterSeven('finished'), 70, sigkill))).toBe(63);
  expect(ignoredSigtermSeconds(endedPod(drainedAfterSeven('expired'), 17, sigkill))).toBe(10);
});

test.each<[string, Pod]>([
  ['an app that ended', endedPod(drainedAfterSeven('finished'), 70, { exitCode: 0 })],
  ['an app that SIGTERM ended', endedPod(drainedAfterSeven('finished'), 8, { exitCode: 143 })],
  ['a kill before its time', endedPod(drainedAfterSeven('finished'), 8, sigkill)],
  ['a kill in the drain', endedPod(drainedAfterSeven('holding'), 70, sigkill)],
  ['an app that is finishing its requests after SIGTERM', endedPod(drainedAfterSeven('handed'), 70, sigkill)],
  ['no memory', endedPod(drainedAfterSeven('finished'), 70, { exitCode: 137, reason: 'OOMKilled' })],
  ['a report without a start time', endedPod(report('finished'), 70, sigkill)],
  ['a message of the app', endedPod('bye', 70, sigkill)],
])('%s does not count as ignoring SIGTERM', (_what, pod) => {
  expect(ignoredSigtermSeconds(pod)).toBeUndefined();
});

test('connections that the app closed after an interrupted drain do not count as drained', () => {
  const outcomes = outcomesOf(endedPod(report('holding', 2, 5), 3, { exitCode: 137 }), 9);
  expect(outcomes).toEqual({ ...noConnections, drained: 7, closedByApp: 5, severedByNode: 2 });
});

test('out-of-range counts invalidate a report, and sums are capped at the maximum of the status', () => {
  const said = (oldestSeconds: string) =>
    report('finished').replace('"oldestSeconds":1.5', `"oldestSeconds":${oldestSeconds}`);
  expect(parseDrainReport(said('2.5'))?.oldestSeconds).toBe(2.5);
  expect(['1e999', '1e300', '-1', '"1"'].map((value) => parseDrainReport(said(value)))).toEqual(
    Array(4).fill(undefined),
  );
  const most = { ...noConnections, drained: Number.MAX_SAFE_INTEGER };
  expect(addOutcomes(most, most)).toEqual(most);
});

test.each([
  ['a container whose image was never pulled had no connections', {}, 0],
  [
    'a container in a crash loop had no connections',
    { containerID: 'c1', lastState: { terminated: { exitCode: 1, reason: 'Error', containerID: 'c1' } } },
    0,
  ],
  ['a running container that the kubelet lost has no report', { containerID: 'c1', imageID: 'i' }, 1],
  [
    'a restarted container that the kubelet lost has no report',
    { containerID: 'c2', lastState: { terminated: { exitCode: 1, reason: 'Error', containerID: 'c1' } } },
    1,
  ],
])('ContainerStatusUnknown: %s', (_name, fields, podsWithoutReport) => {
  const message = 'The container could not be located when the pod was terminated';
  const state = { terminated: { exitCode: 137, reason: 'ContainerStatusUnknown', message } };
  const container = { name: 'app', ready: false, restartCount: 0, image: '', imageID: '', state, ...fields };
  const pod = { ...endedPod(undefined, 0), status: { containerStatuses: [container] } };
  expect(outcomesOf(pod, undefined)).toEqual({ ...noConnections, podsWithoutReport });
});
