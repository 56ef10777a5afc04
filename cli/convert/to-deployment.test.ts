import type { AppDeployment } from '@sluice/api';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { running } from '../../operator/controllers/app-deployment/testing/settled.ts';
import type { SimulatedCluster } from '../../operator/controllers/app-deployment/testing/simulated-cluster.ts';
import { canary, manual, rollOut, wait } from '../../operator/controllers/app-deployment/testing/strategies.ts';
import { convertToDeployment } from './to-deployment.ts';

const convert = ({ app, replicaSets }: SimulatedCluster) => convertToDeployment(app, [...replicaSets.values()]);

test("the Deployment has the user's pod template, with its own preStop hook and grace period", () => {
  const container = { name: 'app', lifecycle: { preStop: { exec: { command: ['stop', '--now'] } } } };
  const pod = {
    terminationGracePeriodSeconds: 45,
    volumes: [{ name: 'cache', emptyDir: {} }],
    containers: [container],
  };
  const template: AppDeployment['spec']['template'] = {
    podDefaults: 'Kubernetes',
    metadata: { labels: { app: 'shop' } },
    spec: pod,
  };
  const { spec } = parse(convert(running({ template })).yaml ?? '');
  const ports = [{ name: 'http', containerPort: 8080 }];
  expect(spec.template.spec).toMatchObject({
    ...pod,
    containers: [{ ...container, image: 'registry.example/shop:v1', ports }],
  });
  expect(spec.template.metadata).toEqual({
    labels: {
      app: 'shop',
      deployment: 'shop',
      'app.kubernetes.io/name': 'shop',
      'app.kubernetes.io/instance': 'shop',
      'app.kubernetes.io/version': 'v1',
    },
  });
  expect(JSON.stringify(spec)).not.toContain('sluice');
});

test("the Deployment keeps the operator's restricted defaults", () => {
  const { spec } = parse(convert(running()).yaml ?? '').spec.template;
  expect(spec).toMatchObject({ automountServiceAccountToken: false, securityContext: { runAsNonRoot: true } });
});

test('a worker has no Service to switch', () => {
  expect(convert(running({ ports: [] })).report).not.toContain('patch service');
});

test('a rollout at a gate and a traffic split are refused', () => {
  const expose = { host: 'shop.example.com', path: '/', gatewayName: 'public' };
  const cluster = running({ expose, strategy: canary(manual(50)) });
  wait(cluster, 10);
  rollOut(cluster, 'v2');
  const { yaml, refused, report } = convert(cluster);
  expect([yaml, refused, report.match(/error \w+/g)]).toEqual([
    undefined,
    ['shop'],
    ['error RolloutNotComplete', 'error TrafficSplit'],
  ]);
});

test("Reloader's annotation is carried over, and the user's autoscaler is reported", () => {
  const { app, replicaSets } = running();
  const annotations = { 'reloader.stakater.com/auto': 'true', 'sluice.dev/rollout': 'promote' };
  const spec = { scaleTargetRef: { kind: 'AppDeployment', name: 'shop' } };
  const { yaml = '', report } = convertToDeployment(
    { ...app, metadata: { ...app.metadata, annotations } },
    [...replicaSets.values()],
    [{ apiVersion: 'autoscaling/v2', kind: 'HorizontalPodAutoscaler', metadata: { name: 'own' }, spec }],
  );
  expect(parse(yaml).metadata.annotations).toEqual({ 'reloader.stakater.com/auto': 'true' });
  expect(report).toMatch(/warning AutoscalerTarget: HorizontalPodAutoscaler own .*"kind":"Deployment","name":"shop"/);
});
