import type { AppDeployment } from '@sluice/api';
import { describe, expect, test } from 'vitest';
import { revisionOf } from '../revisions/revision-hash.ts';
import { sampleApp } from '../testing/samples.ts';
import { condition, running, settle } from '../testing/settled.ts';
import { podTemplate, type TemplateOptions, templateRejection } from './pod-template.ts';

// Tests the templates that users copy from Deployments, and the pod settings that other clusters require.

type Spec = AppDeployment['spec'];

const specWith = (template: object, more: Partial<Spec> = {}): Spec => sampleApp({ template, ...more }).spec;
const rejectionOf = (template: object) => templateRejection('shop', specWith(template));

function rendered(template: object, more: Partial<Spec> = {}, options: TemplateOptions = {}) {
  const spec = specWith(template, more);
  expect(templateRejection('shop', spec)).toBeUndefined();
  return podTemplate('shop', '1234abcd', spec, 'sluice/drain:1', options);
}

describe('recommended labels', () => {
  test('the template keeps its own app.kubernetes.io labels', () => {
    const labels = {
      'app.kubernetes.io/name': 'podinfo',
      'app.kubernetes.io/instance': 'prod',
      'app.kubernetes.io/version': '6.7.1',
      'app.kubernetes.io/managed-by': 'Helm',
    };
    expect(rendered({ metadata: { labels } }).metadata.labels).toEqual({
      ...labels,
      'sluice.dev/app-deployment': 'shop',
      'sluice.dev/endpoint': 'true',
      'sluice.dev/revision': '1234abcd',
    });
  });

  test('pods never carry the default labels of another AppDeployment', () => {
    const labels = { 'app.kubernetes.io/instance': 'other' };
    expect(rendered({ metadata: { labels } }).metadata.labels['app.kubernetes.io/name']).toBeUndefined();
    const both = { ...labels, 'app.kubernetes.io/name': 'app-deployment' };
    expect(rejectionOf({ metadata: { labels: both } })).toContain('identifies the pods of other Sluice resources');
  });
});

describe('a container with its own preStop hook', () => {
  const withHook = (preStop: unknown, name = 'app') => ({ spec: { containers: [{ name, lifecycle: { preStop } }] } });
  const httpGet = { path: '/quit', scheme: 'HTTPS', httpHeaders: [{ name: 'A', value: 'b' }] };

  test.for([
    ['exec', { exec: { command: ['sh', '-c', 'echo "$A" --port'] } }, undefined],
    ['sleep', { sleep: { seconds: 5 } }, undefined],
    ['httpGet', { httpGet: { ...httpGet, port: 'http' } }, { httpGet: { ...httpGet, port: 8080 } }],
  ])('passes its %s hook to the drain agent', ([, hook, resolved]) => {
    const command = rendered(withHook(hook)).spec.containers[0]?.lifecycle?.preStop?.exec?.command ?? [];
    expect([command[1], command.at(-2)]).toEqual(['wait', '--pre-stop']);
    expect(JSON.parse(command.at(-1) ?? '')).toEqual(resolved ?? hook);
  });

  test("a sidecar's hook runs only in that sidecar", () => {
    const { containers } = rendered(withHook({ sleep: { seconds: 5 } }, 'proxy')).spec;
    const hasHook = containers.map(({ lifecycle }) => lifecycle?.preStop?.exec?.command?.includes('--pre-stop'));
    expect(hasHook).toEqual([false, true]);
  });

  test.for<[unknown, string]>([
    [{}, ' must have exactly one of'],
    [{ tcpSocket: { port: 80 } }, ' must have exactly one of'],
    [{ sleep: { seconds: 1 }, exec: { command: ['a'] } }, ' must have exactly one of'],
    [{ exec: { command: 'sleep 5' } }, '.exec.command must be a list'],
    [{ sleep: { seconds: '5' } }, '.sleep.seconds must be an integer'],
    [{ httpGet: { port: 'admin' } }, '.httpGet.port must be'],
    [{ httpGet: { port: 80, path: 1 } }, '.httpGet: host and path'],
    [{ httpGet: { port: 80, scheme: 'ftp' } }, '.httpGet.scheme must be'],
    [{ httpGet: { port: 80, httpHeaders: { A: 'b' } } }, '.httpGet.httpHeaders must be'],
  ])('is rejected if the hook is %j', ([hook, message]) => {
    expect(rejectionOf(withHook(hook))).toContain(`containers[app].lifecycle.preStop${message}`);
  });
});

describe('a worker without ports', () => {
  test('has no drain agent and no probe, and keeps its own hook and grace period', () => {
    const lifecycle = { preStop: { sleep: { seconds: 1 } } };
    const template = { spec: { terminationGracePeriodSeconds: 5, containers: [{ name: 'app', lifecycle }] } };
    const { spec } = rendered(template, { ports: [] }, { readinessDelaySeconds: 5 });
    expect(spec).toMatchObject(template.spec);
    expect([spec.initContainers, spec.volumes, spec.containers[0]?.readinessProbe]).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
  });

  test('rolls out without Services and reports no connections', () => {
    const cluster = running({ ports: [] });
    cluster.edit({ version: 'v2' });
    settle(cluster);
    expect(cluster.app.status).toMatchObject({ version: 'v2', readyReplicas: 3 });
    expect(new Set(Object.values(cluster.app.status?.lastRollout?.connections ?? {}))).toEqual(new Set([0]));
    expect([cluster.services.size, cluster.disruptionBudgets.size]).toEqual([0, 1]);
  });

  test('an app that becomes a worker keeps its Service until its last pod with a port is gone', () => {
    const cluster = running();
    cluster.edit({ version: 'v2', ports: [] });
    settle(cluster, () => {
      const hasOldPods = [...cluster.live(), ...cluster.draining()].some(({ spec }) => spec?.volumes !== undefined);
      if (hasOldPods) expect(cluster.services.get('shop')?.spec?.ports).toMatchObject([{ port: 8080 }]);
    });
    expect([cluster.app.status?.version, cluster.services.size]).toEqual(['v2', 0]);
  });

  test('cannot be exposed', () => {
    const cluster = running({ ports: [] });
    cluster.edit({ expose: { host: 'shop.example', path: '/', gatewayName: 'public' } });
    settle(cluster);
    expect([condition(cluster, 'Accepted')?.reason, cluster.route]).toEqual(['PortRequired', undefined]);
  });
});

describe('podDefaults: Kubernetes', () => {
  const asRoot = { name: 'chown', image: 'busybox', securityContext: { runAsUser: 0 } };
  const pod = {
    serviceAccountName: 'shop',
    initContainers: [asRoot],
    containers: [{ name: 'app', livenessProbe: { tcpSocket: { port: 8080 } } }],
  };
  const { spec } = rendered({ podDefaults: 'Kubernetes', spec: pod });

  test('an image keeps its own user and capabilities', () => {
    expect([spec.securityContext, spec.containers[0]?.securityContext]).toEqual([{}, {}]);
  });

  test('a ServiceAccount keeps its token, and the pod its service links', () => {
    expect(spec.serviceAccountName).toBe('shop');
    expect([spec.automountServiceAccountToken, spec.enableServiceLinks]).toEqual([undefined, undefined]);
  });

  test('an init container may run as root, which the default settings reject with a remedy', () => {
    expect(spec.initContainers?.[1]).toEqual(asRoot);
    expect(rejectionOf({ spec: pod })).toContain('initContainers[chown] has runAsUser 0');
    const allowed = { ...asRoot, securityContext: { runAsUser: 0, runAsNonRoot: false } };
    expect(rejectionOf({ spec: { initContainers: [allowed] } })).toBeUndefined();
  });

  test('no probe is added, and a restart by a probe has the grace period of a Deployment', () => {
    expect(spec.containers[0]?.readinessProbe).toBeUndefined();
    expect(spec.containers[0]?.livenessProbe?.terminationGracePeriodSeconds).toBe(30);
  });

  test('the drain agent installer stays restricted, and starts in a pod that runs as root', () => {
    const restricted = { allowPrivilegeEscalation: false, seccompProfile: { type: 'RuntimeDefault' } };
    expect(spec.initContainers?.[0]?.securityContext).toMatchObject({ ...restricted, runAsNonRoot: true });
    const root = rendered({ podDefaults: 'Kubernetes', spec: { securityContext: { runAsUser: 0 } } });
    expect(root.spec.initContainers?.[0]?.securityContext?.runAsNonRoot).toBeUndefined();
  });

  test('the setting, and each field whose default it changes, define a new revision', () => {
    const hashOf = (podDefaults: string | undefined, spec: object = {}) => revisionOf(specWith({ podDefaults, spec }));
    expect(hashOf('Restricted')).toBe(revisionOf(sampleApp().spec));
    const hashes = [
      hashOf(undefined),
      hashOf('Kubernetes'),
      hashOf('Kubernetes', { automountServiceAccountToken: false }),
      hashOf('Kubernetes', { securityContext: { runAsUser: 65_532 } }),
      hashOf('Kubernetes', { containers: [{ name: 'app', securityContext: { allowPrivilegeEscalation: false } }] }),
    ];
    expect(new Set(hashes).size).toBe(hashes.length);
  });
});

test('a private metrics port in the template is on the pods but on no Service', () => {
  const ports = [{ name: 'metrics', containerPort: 9090 }];
  const cluster = running({ template: { spec: { containers: [{ name: 'app', ports }] } } });
  expect(cluster.live()[0]?.spec?.containers[0]?.ports?.map(({ name }) => name)).toEqual(['http', 'metrics']);
  expect([...cluster.services.values()].map(({ spec }) => spec?.ports?.map(({ port }) => port))).toEqual([
    [8080],
    [8080],
  ]);
});

describe('settings for other clusters', () => {
  test("the catalog's pull secrets follow those of the template", () => {
    const imagePullSecrets = [{ name: 'sluice' }, { name: 'own' }];
    const secretsOf = (own: unknown) =>
      rendered({ spec: { imagePullSecrets: own } }, {}, { imagePullSecrets }).spec.imagePullSecrets;
    expect(secretsOf([{ name: 'own' }])).toEqual([{ name: 'own' }, { name: 'sluice' }]);
    expect(secretsOf(null)).toEqual(imagePullSecrets);
  });

  test('with platform IDs, only the template sets a user or group', () => {
    const { spec } = rendered({}, {}, { podSecurityIds: 'platform' });
    expect(JSON.stringify(spec)).not.toMatch(/runAsUser|runAsGroup|fsGroup/);
    expect(spec.securityContext?.runAsNonRoot).toBe(true);
    const own = rendered({ spec: { securityContext: { runAsUser: 1000 } } }, {}, { podSecurityIds: 'platform' });
    expect(own.spec.securityContext?.runAsUser).toBe(1000);
  });

  test("the drain agent's volume is added to the volumes that the Cluster Autoscaler may evict", () => {
    const key = 'cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes';
    const { annotations } = rendered({ metadata: { annotations: { [key]: 'cache' } } }).metadata;
    expect(annotations[key]).toBe('cache,sluice-drain');
  });
});
