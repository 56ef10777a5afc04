import { beforeAll, describe, expect, test } from 'vitest';
import { recordHealthStates } from '../../../operator/controllers/testing/health-states.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { assessHealth, type Verdict } from './gitops-health.ts';

/** Situation, then the verdicts of Argo CD, of kstatus, and of Flux with our health checks if that differs. */
const expected: readonly (readonly [string, string, string, string?])[] = [
  ['AppDeployment: just created', 'Progressing', 'InProgress'],
  ['AppDeployment: ready', 'Healthy', 'Current'],
  ['AppDeployment: spec not observed', 'Progressing', 'InProgress'],
  ['AppDeployment: paused with nothing to roll out', 'Healthy', 'Current'],
  ['AppDeployment: timed canary step', 'Progressing', 'InProgress'],
  ['AppDeployment: paused canary', 'Suspended', 'InProgress'],
  ['AppDeployment: canary awaits promotion', 'Suspended', 'InProgress'],
  ['AppDeployment: blue-green awaits promotion', 'Suspended', 'InProgress'],
  ['AppDeployment: bad image', 'Progressing', 'InProgress'],
  ['AppDeployment: bad image after the deadline', 'Degraded', 'Failed'],
  ['AppDeployment: fix not observed', 'Progressing', 'InProgress'],
  ['AppDeployment: fixed', 'Healthy', 'Current'],
  ['AppDeployment: being deleted', 'Progressing', 'Terminating'],
  ['SequenceCounter: just created', 'Progressing', 'InProgress'],
  ['SequenceCounter: ready', 'Healthy', 'Current'],
  ['SequenceCounter: unknown version', 'Degraded', 'Failed'],
  ['SequenceCounter: scaled to zero', 'Healthy', 'Current'],
  ['SequenceCounter: bad image', 'Progressing', 'InProgress'],
  ['SequenceCounter: damaged ledger', 'Degraded', 'Failed'],
  ['OrderBook: just created', 'Progressing', 'InProgress'],
  ['OrderBook: ready', 'Healthy', 'Current'],
  ['OrderBook: unknown version', 'Degraded', 'Failed'],
  ['OrderBook: fixed', 'Healthy', 'Current'],
  ['OrderBook: standby', 'Healthy', 'InProgress', 'Current'],
  ['OrderBook: hibernated', 'Healthy', 'InProgress', 'Current'],
  ['OrderBook: bad image', 'Progressing', 'InProgress'],
  ['OrderBook: name taken', 'Degraded', 'Failed'],
  ['Backup: just created', 'Progressing', 'InProgress'],
  ['Backup: order book not applied yet', 'Progressing', 'InProgress'],
  ['Backup: in progress', 'Progressing', 'InProgress'],
  ['Backup: target unavailable', 'Degraded', 'Failed'],
  ['Backup: completed', 'Healthy', 'Current'],
  ['Backup: expired', 'Healthy', 'InProgress', 'Current'],
];

describe('GitOps health', { tags: [LONG_TAG] }, () => {
  let verdicts: Map<string, Verdict | undefined>;

  beforeAll(async () => {
    const states = await recordHealthStates();
    const results = await assessHealth([...states.values()]);
    verdicts = new Map([...states.keys()].map((name, index) => [name, results[index]]));
  }, 1_800_000);

  test.for(expected)('%s is %s in Argo CD and %s in kstatus', ([name, argo, kstatus, flux = kstatus]) => {
    expect(verdicts.get(name)).toEqual({ argo, kstatus, flux, argoMessage: expect.stringMatching(/\w/) });
  });

  test('Argo CD shows the cause of a failure', () => {
    expect(verdicts.get('OrderBook: unknown version')?.argoMessage).toContain('spec.version 9.9.9 is not in');
  });

  test('Argo CD waits for a resource that has no status', async () => {
    const app = { apiVersion: 'sluice.dev/v1alpha1', kind: 'AppDeployment', metadata: { name: 'shop', generation: 1 } };
    expect(await assessHealth([app])).toMatchObject([{ argo: 'Progressing' }]);
  });
});
