import { expect, test } from 'vitest';
import { gatedCluster, migrateAndSmoke } from '../testing/gated.ts';

test('neither the Cluster Autoscaler nor Karpenter evicts the pod of a gate', () => {
  const [job] = gatedCluster({ gates: migrateAndSmoke }).gates.jobs.values();
  expect(job?.spec?.template.metadata?.annotations).toMatchObject({
    'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false',
    'karpenter.sh/do-not-disrupt': 'true',
  });
});

test("the template's own safe-to-evict annotation stays, as Spot pods on Autopilot need", () => {
  const annotations = { 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'true' };
  const [job] = gatedCluster({ gates: migrateAndSmoke, template: { metadata: { annotations } } }).gates.jobs.values();
  expect(job?.spec?.template.metadata?.annotations).toMatchObject(annotations);
});
