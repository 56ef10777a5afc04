import type { AppDeployment } from '@sluice/api';
import { expect, test } from 'vitest';
import type { AppManifest } from './app-manifests.ts';
import { planRelease, type ReleaseRequest, releaseObject } from './release.ts';

interface Case extends ReleaseRequest {
  readonly running?: object;
  readonly isSample?: boolean;
  readonly isLoaded?: boolean;
}

function applied(
  spec: AppManifest['object']['spec'],
  { running, isSample = false, isLoaded = false, ...request }: Case,
) {
  const object = { apiVersion: 'sluice.dev/v1alpha1', kind: 'AppDeployment', metadata: { name: 'shop' }, spec };
  const app = {
    name: 'shop',
    directory: '/shop',
    isSample,
    object,
    configMaps: [],
    routes: [],
    convertedFrom: undefined,
    notes: [],
  };
  const stored = running && ({ ...object, spec: { version: '1.0.0', replicas: 1, ...running } } as AppDeployment);
  return releaseObject(planRelease(app, 'team', stored, request), 'built:1', isLoaded).spec;
}

test.each<[string, Case, string]>([
  ['a version that was raised in the manifest is deployed', { running: { version: '1.0.0' } }, '1.1.0'],
  ['a higher running version stays', { running: { version: '2.0.0' } }, '2.0.0'],
  ['--downgrade returns to the version in the manifest', { running: { version: '2.0.0' }, downgrade: true }, '1.1.0'],
  ['--version overrides the manifest', { version: 'abc123' }, 'abc123'],
  ['a sample keeps its running version', { running: { version: 'e2e-1' }, isSample: true }, 'e2e-1'],
])('%s', (_, given, version) => {
  expect(applied({ version: '1.1.0' }, given).version).toBe(version);
});

test('the replica count of an autoscaled app is left to the autoscaler', () => {
  const autoscaling = { minReplicas: 2, maxReplicas: 9, targetCPUUtilizationPercentage: 60 };
  expect(applied({ autoscaling }, { running: { autoscaling, replicas: 7 } })).not.toHaveProperty('replicas');
  expect(applied({ autoscaling }, { running: { autoscaling, replicas: 0 } }).replicas).toBe(0);
  expect(applied({ autoscaling }, { running: { autoscaling, replicas: 7 }, replicas: 3 }).replicas).toBe(3);
  expect(applied({}, { running: { replicas: 7 } }).replicas).toBe(7);
});

test("containers with the manifest's image get the built one, which is not pulled if it was loaded into kind", () => {
  const always = { imagePullPolicy: 'Always' };
  const proxy = { name: 'proxy', image: 'proxy:1', ...always };
  const pod = { initContainers: [{ name: 'migrate', image: 'shop' }], containers: [{ name: 'app', ...always }, proxy] };
  const spec = { image: 'shop', template: { spec: pod } };
  expect(applied(spec, { isLoaded: true }).template?.spec).toEqual({
    initContainers: [{ name: 'migrate', image: 'built:1' }],
    containers: [{ name: 'app', imagePullPolicy: 'IfNotPresent' }, proxy],
  });
  expect(applied(spec, {}).template?.spec?.containers).toEqual(pod.containers);
});

test('a gate whose job.image equals spec.image gets the built image', () => {
  const gates = ['shop', 'curl'].map(
    (image) => ({ name: image, before: 'Pods', timeoutSeconds: 1, job: { image } }) as const,
  );
  expect(applied({ image: 'shop', gates }, {}).gates?.map(({ job }) => job?.image)).toEqual(['built:1', 'curl']);
});
