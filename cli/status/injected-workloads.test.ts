import { AGENT_LABEL, SKIPPED_ANNOTATION } from '@sluice/drain';
import type { Pod } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { assessInjected } from './injected-workloads.ts';
import { renderAssessments } from './render.ts';

const workload = { namespace: 'shop', kind: 'StatefulSet', name: 'redis' };
const pod = (metadata: object): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'redis-0', labels: { [AGENT_LABEL]: 'injected' }, ...metadata },
});
const event = (name: string, message: string) => ({
  apiVersion: 'v1',
  kind: 'Event',
  metadata: { namespace: 'shop', name: 'e' },
  involvedObject: { kind: 'StatefulSet', name },
  message,
});

test('a draining pod is shown with its connections and deadline, beside the last drain', () => {
  const draining = pod({
    deletionTimestamp: '2026-01-01T00:05:30Z',
    deletionGracePeriodSeconds: 330,
    annotations: { 'sluice.dev/drain-deadline-seconds': '300' },
  });
  const report = { phase: 'holding', drained: 0, closedByApp: 0, open: 20, idle: 3, oldestSeconds: 1 } as const;
  const assessment = assessInjected(workload, [draining], new Map([[draining, report]]), [
    event('other', 'No.'),
    event('redis', '5 drained.'),
  ]);
  const text = renderAssessments({ items: [assessment], notChecked: [] }, 0);
  expect(text).toContain('StatefulSet shop/redis: Progressing');
  expect(text).toContain(
    'Pod redis-0 is waiting for 20 open connections (3 idle), until 2026-01-01T00:05:00Z at the latest.',
  );
  expect(text).toContain('Last drain:  5 drained.');
});

test('pods that admission has skipped are one problem', () => {
  const skipped = pod({ annotations: { [SKIPPED_ANNOTATION]: 'No port.' } });
  expect(assessInjected(workload, [skipped, skipped], new Map(), [])).toMatchObject({
    state: 'Degraded',
    findings: [{ reason: 'DrainSkipped', message: expect.stringContaining('No port.') }],
  });
});

test('a sidecar that a webhook added after the agent, and a private drain image, are reported', () => {
  const state = { waiting: { reason: 'ImagePullBackOff' } };
  const installer = { name: 'sluice-drain', image: 'private/drain', imageID: '', ready: false, restartCount: 0, state };
  const late = {
    ...pod({}),
    spec: { containers: [{ name: 'envoy' }] },
    status: { initContainerStatuses: [installer] },
  };
  expect(assessInjected(workload, [late], new Map(), []).findings).toMatchObject([
    { reason: 'DrainImage', nextStep: expect.stringContaining('pull secret') },
    { reason: 'DrainLimited', message: expect.stringContaining('Container envoy was added after the drain agent') },
  ]);
});
