import type { AppDeployment } from '@sluice/api';
import { expect, test } from 'vitest';
import { condition, running, settle } from '../testing/settled.ts';
import { canary, manual, request, rollOut, serving } from '../testing/strategies.ts';

type Spec = Partial<AppDeployment['spec']>;

test.for<[string, number, number | undefined, boolean]>([
  ['initContainerStatuses', 2, undefined, false],
  ['initContainerStatuses', 3, undefined, true],
  ['containerStatuses', 1, undefined, true],
  ['containerStatuses', 4, 5, false],
  ['initContainerStatuses', 4, 5, false],
  ['containerStatuses', 5, 5, true],
])(
  'a crash loop in %s after %s restarts, with the threshold %s, aborts: %s',
  ([field, restartCount, restartThreshold, aborts]) => {
    const rollback = {
      automatic: true,
      onFailedAnalysis: 'Rollback',
      ...(restartThreshold && { restartThreshold }),
    } as const;
    const cluster = running({ rollback });
    rollOut(cluster, 'bad');
    const state = { waiting: { reason: 'CrashLoopBackOff' } };
    const pod = cluster.live().at(-1) ?? expect.unreachable();
    pod.status = { [field]: [{ name: 'setup', ready: false, restartCount, image: '', imageID: '', state }] };
    settle(cluster);
    expect(condition(cluster, 'Progressing')?.reason).toBe(aborts ? 'RolloutAborted' : 'RollingOut');
  },
);

test.for<[string, Spec, string]>([
  ['v2', { rollbackWindow: { revisions: 1 } }, 'RolloutComplete'],
  ['v1', { rollbackWindow: { revisions: 1 } }, 'StepInProgress'],
  ['v1', { rollbackWindow: { revisions: 2 } }, 'RolloutComplete'],
  ['v4', { rollbackWindow: { revisions: 9 } }, 'StepInProgress'],
  ['v2', {}, 'StepInProgress'],
])('a change from v3 to %s with %j ends in %s', ([version, spec, reason]) => {
  const cluster = running({ image: 'shop:v1', strategy: canary(manual(50)), ...spec });
  for (const next of ['v2', 'v3']) {
    rollOut(cluster, next);
    request(cluster, `promote ${next}`);
  }
  expect(serving(cluster)).toEqual({ v3: 3 });
  rollOut(cluster, version);
  expect(condition(cluster, 'Progressing')?.reason).toBe(reason);
});
