import { selectsLabels } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { isReady } from '../../children/pod-ready.ts';
import { revisionOfPod } from '../pods.ts';
import { behavior, condition, running, settle } from '../testing/settled.ts';
import { isInScaleSelector } from '../testing/simulated-autoscaler.ts';
import { SimulatedCluster } from '../testing/simulated-cluster.ts';
import { blueGreen, canary, manual, request, rollOut, wait } from '../testing/strategies.ts';

/** Computes `status.disruptionsAllowed` as the disruption controller does. */
function disruptionsAllowed(cluster: SimulatedCluster): number {
  const { selector, minAvailable } = cluster.disruptionBudgets.get('shop')?.spec ?? {};
  const selected = cluster.live().filter(({ metadata }) => selectsLabels(selector?.matchLabels ?? {}, metadata.labels));
  return selected.filter(isReady).length - Number(minAvailable);
}

test('during the blue-green scale-down delay, the budget and the scale selector count only the pods with traffic', () => {
  const cluster = running({ replicas: 2, strategy: blueGreen(true, 600) });
  rollOut(cluster, 'v2');
  const { currentRevision } = cluster.app.status ?? {};
  expect([cluster.ready(), disruptionsAllowed(cluster)]).toEqual([4, 1]);
  const measured = cluster.live().filter((pod) => isInScaleSelector(cluster, pod));
  expect(measured.map(revisionOfPod)).toEqual([currentRevision, currentRevision]);
  wait(cluster, 600);
  expect(disruptionsAllowed(cluster)).toBe(1);
});

test('the extra pods of a canary behind a Gateway allow no extra evictions', () => {
  const expose = { host: 'shop.example.com', path: '/', gatewayName: 'public' };
  const cluster = running({ replicas: 2, expose, strategy: canary(manual(100)) });
  rollOut(cluster, 'v2');
  wait(cluster, 10);
  expect([cluster.ready(), disruptionsAllowed(cluster)]).toEqual([4, 1]);
});

const withPreview = (previewService: string) => ({
  ...blueGreen(false),
  blueGreen: { autoPromote: false, scaleDownDelaySeconds: 0, previewService },
});

test('the preview Service keeps its name, follows the newest revision, and is deleted with its field', () => {
  const cluster = running({ strategy: withPreview('shop-preview') });
  const preview = () => {
    const { selector, publishNotReadyAddresses = false } = cluster.services.get('shop-preview')?.spec ?? {};
    return [selector?.['sluice.dev/revision'], publishNotReadyAddresses];
  };
  for (const version of ['v2', 'v3']) {
    rollOut(cluster, version);
    expect(preview()).toEqual([cluster.app.status?.currentRevision, true]);
  }
  request(cluster, 'abort');
  expect(preview()).toEqual([cluster.app.status?.stableRevision, false]);
  cluster.edit({ strategy: blueGreen(false) });
  settle(cluster);
  expect(cluster.services.has('shop-preview')).toBe(false);
});

test("the preview Service cannot have the name of the app's Service", () => {
  const cluster = running();
  cluster.edit({ strategy: withPreview('shop') });
  settle(cluster);
  expect(condition(cluster, 'Accepted')).toMatchObject({ status: 'False', reason: 'InvalidStrategy' });
});

test('spec.service sets the type and the annotations of the stable Service only, and replaces no pod', () => {
  const cluster = running();
  const pods = [...cluster.pods.keys()];
  cluster.edit({ service: { type: 'LoadBalancer', annotations: { 'lb.example.com/internal': 'true' } } });
  settle(cluster);
  expect([...cluster.services.values()].map(({ spec, metadata }) => [spec?.type, metadata.annotations])).toEqual([
    ['LoadBalancer', { 'lb.example.com/internal': 'true' }],
    [undefined, {}],
  ]);
  expect([...cluster.pods.keys()]).toEqual(pods);
});

test('an adopted Service keeps the labels by which a ServiceMonitor selects it', () => {
  const cluster = new SimulatedCluster(behavior);
  const labels = { 'app.kubernetes.io/name': 'shop', 'app.kubernetes.io/instance': 'production' };
  const metadata = { name: 'shop', labels, annotations: { 'sluice.dev/adopt-by': 'AppDeployment/shop' } };
  cluster.serviceToAdopt = { apiVersion: 'v1', kind: 'Service', metadata, spec: { ports: [{ port: 8080 }] } };
  settle(cluster);
  expect(cluster.services.get('shop')?.metadata.labels).toEqual({
    ...labels,
    'app.kubernetes.io/managed-by': 'sluice',
  });
});

test('pods have the label pod-template-hash if matchLabelKeys refers to it', () => {
  const term = { topologyKey: 'kubernetes.io/hostname', labelSelector: {}, matchLabelKeys: ['pod-template-hash'] };
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  const pods = running({ template: { spec: { affinity } } }).live();
  expect(pods.map(({ metadata }) => metadata.labels?.['pod-template-hash'])).toEqual(pods.map(revisionOfPod));
});
