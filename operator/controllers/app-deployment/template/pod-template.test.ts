import { expect, test } from 'vitest';
import { POD_FINALIZER } from '../names.ts';
import { revisionOf } from '../revisions/revision-hash.ts';
import { sampleApp } from '../testing/samples.ts';
import { podTemplate, templateRejection } from './pod-template.ts';

const rejectionOf = (template: object): string | undefined => templateRejection('shop', sampleApp({ template }).spec);

test('a bare image becomes a drained, restricted pod', () => {
  const { spec } = sampleApp();
  expect(podTemplate('shop', '1234abcd', spec, 'sluice/drain:1')).toEqual({
    metadata: {
      labels: {
        'app.kubernetes.io/managed-by': 'sluice',
        'app.kubernetes.io/version': 'v1',
        'app.kubernetes.io/name': 'app-deployment',
        'app.kubernetes.io/instance': 'shop',
        'sluice.dev/app-deployment': 'shop',
        'sluice.dev/endpoint': 'true',
        'sluice.dev/revision': '1234abcd',
      },
      annotations: {
        'sluice.dev/drain-deadline-seconds': '300',
        'drain.sluice.dev/app-grace-seconds': '30',
        'cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes': 'sluice-drain',
      },
      finalizers: [POD_FINALIZER],
    },
    spec: {
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      terminationGracePeriodSeconds: 330,
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: 'RuntimeDefault' } },
      initContainers: [
        {
          name: 'sluice-drain',
          image: 'sluice/drain:1',
          imagePullPolicy: 'IfNotPresent',
          args: ['install', '/sluice-drain'],
          env: [
            { name: 'SLUICE_POD_UID', valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.uid' } } },
            {
              name: 'SLUICE_APP_GRACE_SECONDS',
              valueFrom: {
                fieldRef: { apiVersion: 'v1', fieldPath: "metadata.annotations['drain.sluice.dev/app-grace-seconds']" },
              },
            },
            { name: 'SLUICE_PORT_MODES', value: '8080=Connection' },
            { name: 'SLUICE_PRE_STOP', value: 'After' },
            { name: 'SLUICE_PROBE_PERIODS', value: '2' },
          ],
          volumeMounts: [{ name: 'sluice-drain', mountPath: '/sluice-drain' }],
          securityContext: {
            allowPrivilegeEscalation: false,
            capabilities: { drop: ['ALL'] },
            readOnlyRootFilesystem: true,
          },
        },
      ],
      containers: [
        {
          name: 'app',
          image: 'registry.example/shop:v1',
          ports: [{ name: 'http', containerPort: 8080, protocol: 'TCP' }],
          readinessProbe: { tcpSocket: { port: 'http' }, periodSeconds: 2 },
          volumeMounts: [{ name: 'sluice-drain', mountPath: '/sluice-drain', readOnly: true }],
          lifecycle: {
            preStop: {
              exec: {
                command: [
                  ...['/sluice-drain/drain', 'wait', '--port', '8080', '--mode', 'auto', '--quiet', '3s'],
                  ...['--deadline', '300s', '--live', ':29090'],
                ],
              },
            },
          },
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
        },
      ],
      volumes: [{ name: 'sluice-drain', emptyDir: { sizeLimit: '16Mi' } }],
    },
  });
});

test('the template extends the pod and overrides its security and probe defaults', () => {
  const { spec } = sampleApp({
    ports: [
      { name: 'http', containerPort: 8080 },
      { name: 'metrics', containerPort: 9090 },
    ],
    drain: { mode: 'Request', quietSeconds: 1, deadlineSeconds: 20, maxDraining: 1 },
    template: {
      metadata: { labels: { team: 'a' }, annotations: { note: 'b' } },
      spec: {
        terminationGracePeriodSeconds: 45,
        securityContext: { runAsUser: 1000 },
        volumes: [{ name: 'cache', emptyDir: {} }],
        initContainers: [{ name: 'migrate', image: 'x' }],
        containers: [
          { name: 'proxy', image: 'envoy' },
          {
            name: 'app',
            image: 'ignored',
            env: [{ name: 'A', value: 'b' }],
            ports: [{ name: 'debug', containerPort: 9229 }],
            readinessProbe: { httpGet: { path: '/ready', port: 'http' } },
            livenessProbe: { httpGet: { path: '/live', port: 'http' } },
            terminationMessagePath: '/run/last-words',
            volumeMounts: [{ name: 'cache', mountPath: '/cache' }],
            securityContext: { readOnlyRootFilesystem: true },
          },
        ],
      },
    },
  });
  const { metadata, spec: pod } = podTemplate('shop', '1234abcd', spec, 'sluice/drain:1');
  expect(metadata.labels).toMatchObject({ team: 'a', 'sluice.dev/revision': '1234abcd' });
  expect(metadata.annotations).toMatchObject({ note: 'b' });
  expect(pod.terminationGracePeriodSeconds).toBe(65);
  expect(pod.securityContext).toMatchObject({ runAsUser: 1000, runAsNonRoot: true });
  expect(pod.volumes?.map(({ name }) => name)).toEqual(['cache', 'sluice-drain']);
  expect(pod.initContainers?.map(({ name }) => name)).toEqual(['sluice-drain', 'migrate']);
  const [app, proxy] = pod.containers;
  expect(app).toMatchObject({
    name: 'app',
    image: 'registry.example/shop:v1',
    env: [{ name: 'A', value: 'b' }],
    ports: [{ name: 'http' }, { name: 'metrics' }, { name: 'debug' }],
    readinessProbe: { httpGet: { path: '/ready' } },
    livenessProbe: { httpGet: { path: '/live' }, terminationGracePeriodSeconds: 10 },
    volumeMounts: [{ name: 'cache' }, { name: 'sluice-drain', readOnly: true }],
    securityContext: { readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } },
  });
  const command = app?.lifecycle?.preStop?.exec?.command?.join(' ');
  expect(command).toContain('--port 8080 --mode request --quiet 1s --deadline 20s --message /run/last-words');
  expect(command).not.toContain('--port 9090');
  // The proxy waits for the same connections as the app, so it runs until the app has drained. Only one container
  // reports the live counts.
  expect(proxy?.lifecycle?.preStop?.exec?.command?.join(' ')).toContain('wait --port 8080');
  expect(proxy?.lifecycle?.preStop?.exec?.command).not.toContain('--live');
});

test.each([
  ['hostNetwork', { hostNetwork: true }],
  ['shareProcessNamespace', { shareProcessNamespace: true }],
  ['sluice-drain', { volumes: [{ name: 'sluice-drain', emptyDir: {} }] }],
])('a template with %s is rejected by name', (word, spec) => {
  expect(rejectionOf({ spec })).toContain(word);
});

test.each([
  ['app.kubernetes.io/name', 'order-book'],
  ['sluice.dev/app-deployment', 'another'],
  ['sluice.dev/revision', 'mine'],
])('a template with the reserved label %s=%s is rejected', (key, value) => {
  const rejection = rejectionOf({ metadata: { labels: { team: 'a', [key]: value } } });
  expect(rejection).toContain(`template.metadata.labels[${key}]`);
});

test('a reserved annotation is rejected, but a default label with the same value is accepted', () => {
  const annotations = { 'sluice.dev/drain-deadline-seconds': '1' };
  expect(rejectionOf({ metadata: { annotations } })).toContain(
    'template.metadata.annotations[sluice.dev/drain-deadline-seconds]',
  );
  const labels = { 'app.kubernetes.io/version': 'v1', 'app.kubernetes.io/instance': 'shop', constructor: 'x' };
  expect(rejectionOf({ metadata: { labels } })).toBeUndefined();
});

// Fields that remain when a user copies the pod template from a Deployment.

test('an unnamed template port merges with spec.ports, and a differently named one is rejected', () => {
  const withPorts = (ports: { name?: string; containerPort: number; protocol?: string }[]) => ({
    spec: { containers: [{ name: 'app', ports }] },
  });
  const { spec } = sampleApp({
    template: withPorts([{ containerPort: 8080 }, { containerPort: 8080, protocol: 'UDP' }]),
  });
  expect(podTemplate('shop', '1', spec, 'sluice/drain:1').spec.containers[0]?.ports).toEqual([
    { name: 'http', containerPort: 8080, protocol: 'TCP' },
    { containerPort: 8080, protocol: 'UDP' },
  ]);
  expect(templateRejection('shop', spec)).toBeUndefined();
  expect(rejectionOf(withPorts([{ name: 'web', containerPort: 8080 }]))).toContain(
    'port 8080 is already named http in spec.ports',
  );
});

test('a copy of the app container under another name is rejected, but a sidecar is accepted', () => {
  const { image } = sampleApp().spec;
  const copied = { name: 'shop', image, ports: [{ containerPort: 8080 }] };
  expect(rejectionOf({ spec: { containers: [copied] } })).toContain('containers[shop]');
  expect(rejectionOf({ spec: { containers: [{ name: 'app' }, copied] } })).toBeUndefined();
  expect(rejectionOf({ spec: { containers: [{ ...copied, image: 'proxy:1' }] } })).toBeUndefined();
  expect(rejectionOf({ spec: { containers: [{ ...copied, ports: [{ containerPort: 9 }] }] } })).toBeUndefined();
});

test('a second container named app is not dropped: the server rejects it', () => {
  const { spec } = sampleApp({
    template: { spec: { containers: [{ name: 'app' }, { name: 'app', command: ['x'] }] } } as never,
  });
  expect(podTemplate('shop', '1', spec, 'sluice/drain:1').spec.containers.map(({ name }) => name)).toEqual([
    'app',
    'app',
  ]);
});

test('the drain agent installer declares the resources of the app, so it passes the same quotas', () => {
  const installerOf = (resources: object | undefined) => {
    const containers = [{ name: 'app', ...(resources === undefined ? {} : { resources }) }];
    const { spec } = sampleApp({ template: { spec: { containers: containers as never } } });
    return podTemplate('shop', '1', spec, 'sluice/drain:1').spec.initContainers?.[0]?.resources;
  };
  const limits = { cpu: '200m', memory: '64Mi', 'nvidia.com/gpu': '1' };
  expect(installerOf({ requests: { cpu: '100m' }, limits, claims: [{ name: 'gpu' }] })).toEqual({
    requests: { cpu: '100m' },
    limits: { cpu: '200m', memory: '64Mi' },
  });
  expect(installerOf({ limits: { 'nvidia.com/gpu': '1' } })).toBeUndefined();
  expect(installerOf(undefined)).toBeUndefined();
});

test('liveness and startup probes get a short grace period unless the template sets one', () => {
  const probe = { httpGet: { path: '/', port: 'http' } };
  const { spec } = sampleApp({
    template: {
      spec: {
        initContainers: [{ name: 'proxy', image: 'x', restartPolicy: 'Always', startupProbe: probe }],
        containers: [
          { name: 'app', startupProbe: probe, livenessProbe: { ...probe, terminationGracePeriodSeconds: 25 } },
          { name: 'side', image: 'x', livenessProbe: probe },
        ] as never,
      },
    },
  });
  const { initContainers, containers } = podTemplate('shop', '1', spec, 'sluice/drain:1').spec;
  expect(containers[0]?.startupProbe?.terminationGracePeriodSeconds).toBe(10);
  expect(containers[0]?.livenessProbe?.terminationGracePeriodSeconds).toBe(25);
  expect(containers[1]?.livenessProbe?.terminationGracePeriodSeconds).toBe(10);
  expect(initContainers?.[1]?.startupProbe?.terminationGracePeriodSeconds).toBe(10);
});

test('the revision depends on the pod template but not on rollout settings', () => {
  const base = sampleApp().spec;
  const same = { ...base, replicas: 9, drain: { ...base.drain, deadlineSeconds: 5 }, paused: true };
  expect(revisionOf(same)).toBe(revisionOf(base));
  expect(revisionOf({ ...base, template: {} })).toBe(revisionOf(base));
  const others = [
    { ...base, version: 'v2' },
    { ...base, image: 'x' },
    { ...base, ports: [{ name: 'http', containerPort: 81 }] },
    { ...base, template: { metadata: { labels: { a: 'b' } } } },
  ];
  expect(new Set([base, ...others].map(revisionOf)).size).toBe(5);
  expect(revisionOf({ ...base, template: { metadata: { labels: { a: '1', b: '2' } } } })).toBe(
    revisionOf({ ...base, template: { metadata: { labels: { b: '2', a: '1' } } } }),
  );
});
