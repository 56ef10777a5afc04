import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { drainImageOf } from '@sluice/drain';
import { expect, onTestFinished, test } from 'vitest';
import type { Workload } from '../convert/inputs.ts';
import { formatManifest, parseManifests } from '../manifests/manifest-files.ts';
import { chartManifests, chartNames, chartPath } from '../testing/charts.ts';
import { runPlugin } from '../testing/run-plugin.ts';
import { addInjectCommands } from './command.ts';

const run = (...args: string[]) => runPlugin([addInjectCommands], args);
const inject = async (input: string | Buffer, image = 'drain:1') =>
  run('inject', '--image', image, '-f', await saved(input));
const objectsOf = (yaml: string) => parseManifests(Buffer.from(yaml), 'output');
const templateOf = (yaml: string) => (objectsOf(yaml)[0] as unknown as Workload).spec.template;

async function saved(content: string | Buffer): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'sluice-inject-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'input.yaml'), content);
  return join(folder, 'input.yaml');
}

function workload(kind = 'Deployment', { annotations = {}, pod = {}, metadata = {} } = {}) {
  const containers = [
    { name: 'web', image: 'nginx:1', ports: [{ containerPort: 80 }], livenessProbe: { tcpSocket: { port: 80 } } },
  ];
  const template = {
    metadata: { labels: { app: 'web' }, ...(Object.keys(annotations).length > 0 && { annotations }) },
    spec: { containers, ...pod },
  };
  return {
    apiVersion: kind === 'Rollout' ? 'argoproj.io/v1alpha1' : 'apps/v1',
    kind,
    metadata: { name: 'web', ...metadata },
    spec: { replicas: 2, template },
  };
}

test.each(['Deployment', 'StatefulSet', 'DaemonSet', 'Rollout'])(
  'a %s gets the agent, and uninject restores it',
  async (kind) => {
    const { code, stdout, stderr } = await inject(formatManifest(workload(kind)));
    expect([code, stderr]).toEqual([0, expect.stringContaining(`${kind} web: drains connections to port 80\n`)]);
    const { metadata, spec } = templateOf(stdout);
    expect(spec).toMatchObject({
      terminationGracePeriodSeconds: 330,
      containers: [{ livenessProbe: { terminationGracePeriodSeconds: 30 } }],
    });
    expect(spec.containers[0]?.lifecycle?.preStop?.exec?.command?.join(' ')).toBe(
      '/sluice-drain/drain wait --port 80 --mode auto --quiet 3s --deadline 300s --live :29090',
    );
    expect(metadata).not.toHaveProperty('finalizers');
    expect(objectsOf((await run('uninject', '-f', await saved(stdout))).stdout)).toEqual([workload(kind)]);
  },
);

test.each(chartNames)('uninject undoes inject for the chart %s', async (name) => {
  const { stdout } = await run('inject', '--image', 'drain:1', '-f', chartPath(name));
  const restored = (await run('uninject', '-f', await saved(stdout))).stdout;
  // The default grace period is omitted, as are empty fields.
  const essence = (objects: object) =>
    JSON.parse(JSON.stringify(objects), (key, value) => {
      const isEmpty = typeof value === 'object' && Object.keys(value).length === 0;
      return isEmpty || (key === 'terminationGracePeriodSeconds' && value === 30) ? undefined : value;
    });
  expect(essence(objectsOf(restored))).toEqual(essence(chartManifests(name)));
});

test('injecting again applies a new image and edited annotations, and adds no second agent', async () => {
  const first = (await inject(formatManifest(workload()))).stdout;
  expect((await inject(first)).stdout).toBe(first);
  const template = templateOf((await inject(first.replace('"300"', '"60"'), 'drain:2')).stdout);
  expect([
    drainImageOf(template),
    template.spec.initContainers?.length,
    template.spec.terminationGracePeriodSeconds,
  ]).toEqual(['drain:2', 1, 90]);
});

test('other documents are copied as they are, also from a file that Windows saved', async () => {
  const other =
    '---\n# Source: chart\nkind: ConfigMap\napiVersion: v1\ndata: { big: 12345678901234567890, none: null }   # kept\n';
  const text = `\ufeff${other}${formatManifest(workload())}${other.trimEnd()}`.replaceAll('\n', '\r\n');
  const { stdout } = await inject(Buffer.from(text, 'utf16le'));
  expect([stdout.startsWith(other), stdout.endsWith(other), objectsOf(stdout).length]).toEqual([true, true, 3]);
});

test('the items of a List are injected', async () => {
  const { stdout } = await inject(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [workload()] }));
  expect(drainImageOf(templateOf(stdout))).toBe('drain:1');
});

const { apiVersion, kind, ...untyped } = workload();

test.each([
  ['concatenated files that each have a byte order mark', `\ufeff${formatManifest(workload())}`.repeat(2)],
  ['a DeploymentList', JSON.stringify({ apiVersion, kind: `${kind}List`, items: [untyped, workload()] })],
  ['a stream of JSON objects', `${JSON.stringify(workload(), undefined, 2)}\n`.repeat(2)],
  ['a JSON array', JSON.stringify([workload(), workload()])],
])('both Deployments of %s get the agent', async (_, input) => {
  const objects = objectsOf((await inject(input)).stdout) as unknown as Workload[];
  expect(objects.map(({ spec }) => drainImageOf(spec.template))).toEqual(['drain:1', 'drain:1']);
});

test.each([
  [{ terminationGracePeriodSeconds: '60' }, 'terminationGracePeriodSeconds must be an integer, but is "60"'],
  [{ hostNetwork: 'true' }, 'hostNetwork must be true or false'],
  [{ containers: [{ name: 'a', image: 'a', ports: [{ containerPort: '80' }] }] }, 'containerPort must be an integer'],
])('a field of the wrong type is an error that names the type: %j', async (pod, message) => {
  expect(await inject(formatManifest(workload('Deployment', { pod })))).toEqual({
    code: 1,
    stdout: '',
    stderr: expect.stringContaining(message),
  });
});

test.each([
  [workload('Deployment', { annotations: { 'sluice.dev/drain': 'false' } }), 'is "false"'],
  [workload('DaemonSet', { pod: { hostNetwork: true } }), 'hostNetwork'],
  [{ ...workload('Rollout'), spec: { workloadRef: { name: 'web' } } }, 'workloadRef'],
])('a workload that does not request the agent and cannot have it is skipped (%#)', async (object, words) => {
  const input = formatManifest(object);
  expect(await inject(input)).toEqual({
    code: 0,
    stdout: input,
    stderr: expect.stringMatching(new RegExp(`web: skipped.*${words}`)),
  });
});

test.each([
  [workload('Deployment', { annotations: { 'sluice.dev/drain': 'true' }, pod: { hostNetwork: true } }), 'hostNetwork'],
  [workload('Deployment', { annotations: { 'sluice.dev/drain-deadline-seconds': 60 } }), 'must be a quoted number'],
  [
    workload('Deployment', { annotations: { 'sluice.dev/drain-dedline-seconds': '60' } }),
    'sluice.dev/drain-deadline-seconds',
  ],
  [workload('Deployment', { metadata: { annotations: { 'sluice.dev/drain': 'true' } } }), 'Move the annotation'],
  [workload('Deployment', { pod: { containers: 'web' } }), 'spec.template.spec.containers must be a list'],
])('a request that cannot be honored prints no manifest (%#)', async (object, words) => {
  expect(await inject(formatManifest(workload('StatefulSet')) + formatManifest(object))).toEqual({
    code: 1,
    stdout: '',
    stderr: expect.stringContaining(words),
  });
});

test('the policy is printed without a cluster, and cannot block a pod', async () => {
  const { stdout } = await run('inject-policy', '--image', 'drain:1', '--api-version', 'v1');
  expect(objectsOf(stdout)).toMatchObject([
    {
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'MutatingAdmissionPolicy',
      spec: { failurePolicy: 'Ignore' },
    },
    { kind: 'MutatingAdmissionPolicyBinding' },
  ]);
  expect((await run('inject-policy', '--image', "x'", '--api-version', 'v1')).code).toBe(2);
});
