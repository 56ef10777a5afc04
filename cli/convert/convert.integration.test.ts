import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { AppDeployment } from '@sluice/api';
import {
  controllerOf,
  Deployment,
  eventually,
  type KubeClient,
  type KubeObject,
  Namespace,
  ReplicaSet,
  Service,
} from '@sluice/runtime';
import { beforeAll, expect, inject, test } from 'vitest';
import { attempt } from '../../hack/local/cluster/command.ts';
import { appDeploymentController } from '../../operator/controllers/app-deployment/controller.ts';
import { simulateKubelet } from '../../operator/controllers/app-deployment/testing/kubelet.ts';
import { startController } from '../../operator/controllers/testing/start-controller.ts';
import { parseManifests } from '../manifests/manifest-files.ts';
import { chartManifests, chartNames, chartPath } from '../testing/charts.ts';
import { convertAll } from './convert-all.ts';
import type { Container, PodSpec } from './inputs.ts';
import { readNamespace } from './sources.ts';

let client: KubeClient;

beforeAll(async () => {
  const controller = appDeploymentController({ catalog: { drain: 'sluice/drain:1' }, poll: async () => undefined });
  const running = await startController(inject('kubeconfig'), /^convert-/, controller);
  client = running.client;
  return running.stop;
});

/** Creates the objects in a namespace. Strict validation rejects unknown fields. */
async function create(namespace: string, objects: readonly { apiVersion?: unknown; kind: string }[]): Promise<void> {
  for (const object of objects) {
    const api = object.apiVersion === 'v1' ? 'api/v1' : `apis/${object.apiVersion}`;
    const path = `/${api}/namespaces/${namespace}/${object.kind.toLowerCase()}s?fieldValidation=Strict`;
    await client.raw('POST', path, object);
  }
}

async function install(chart: string): Promise<string> {
  const namespace = `convert-${randomBytes(4).toString('hex')}`;
  await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  await create(namespace, chartManifests(chart));
  return namespace;
}

/** Removes what draining changes in a pod spec, and the names of the containers, one of which is renamed. */
function behaviorOf({
  containers,
  initContainers = [],
  volumes = [],
  terminationGracePeriodSeconds: _,
  ...pod
}: PodSpec) {
  const isOwn = ({ name }: { name: string }) => name !== 'sluice-drain';
  const probe = (one: Container['livenessProbe']) => one && { ...one, terminationGracePeriodSeconds: undefined };
  const essence = ({ name, lifecycle: _lifecycle, ports: _ports, volumeMounts = [], ...container }: Container) => {
    const text = JSON.stringify({
      ...container,
      securityContext: container.securityContext ?? {},
      volumeMounts: volumeMounts.filter(isOwn),
      livenessProbe: probe(container.livenessProbe),
      startupProbe: probe(container.startupProbe),
    });
    return JSON.parse(text.replaceAll(`"containerName":"${name}"`, '"containerName":""'));
  };
  const all = [
    ...initContainers.filter(isOwn),
    ...containers.toSorted((a, b) => `${a.image}`.localeCompare(`${b.image}`)),
  ];
  return { ...pod, volumes: volumes.filter(isOwn), containers: all.map(essence) };
}

/** Resolves each port of a Service to the number of the container port that receives its traffic. */
function routesOf({ spec }: Service, { containers }: PodSpec) {
  const declared = containers.flatMap(({ ports = [] }) => ports);
  const ports = spec?.ports?.map(({ targetPort, ...port }) => {
    return { ...port, target: declared.find(({ name }) => name === targetPort)?.containerPort ?? targetPort };
  });
  return { ...spec, selector: undefined, ports: new Set(ports) };
}

test.concurrent.for(chartNames)(
  '%s converts, is accepted without edits, and keeps its pod settings and Service ports',
  async (chart, { expect, onTestFinished }) => {
    const namespace = await install(chart);
    onTestFinished(await simulateKubelet(client, namespace));
    const [original] = (await client.list(Deployment, { namespace })).items;
    const services = (await client.list(Service, { namespace })).items;
    const live = convertAll(await readNamespace({ client, namespace, warn: expect.fail }), { namespace });
    const [converted] = parseManifests(Buffer.from(live.yaml ?? ''), chart);
    const [fromFile] = convertAll(chartManifests(chart), { namespace }).conversions;
    expect(converted).toEqual(fromFile?.object);

    const { name } = (converted as unknown as KubeObject).metadata;
    const key = { namespace, name };
    if (fromFile?.adoptsService) {
      const annotations = { 'sluice.dev/adopt-by': `AppDeployment/${name}` };
      await client.mergePatch(Service, key, { metadata: { annotations } });
    }
    await create(namespace, converted ? [converted] : []);
    await eventually(`${name} to be ready`, { limitMs: 100_000, everyMs: 500 }, async () => {
      const conditions = (await client.get(AppDeployment, key))?.status?.conditions ?? [];
      if (conditions.some(({ type, status }) => type === 'Ready' && status === 'True')) return true;
      throw new Error(conditions.map(({ message }) => message).join(' '));
    });

    const { items } = await client.list(ReplicaSet, { namespace });
    const before = original?.spec?.template.spec as PodSpec;
    const after = items.find((one) => controllerOf(one)?.kind === 'AppDeployment')?.spec?.template?.spec as PodSpec;
    expect(behaviorOf(after)).toEqual(behaviorOf(before));
    for (const service of services) {
      const now = (await client.get(Service, { namespace, name: service.metadata.name })) as Service;
      expect(routesOf(now, after)).toEqual(routesOf(service, before));
      expect(controllerOf(now)?.name).toBe(service.metadata.name === name ? name : undefined);
    }
  },
);

test('the command prints the AppDeployment on stdout and the report on stderr, and sets its exit code', async () => {
  const namespace = await install('web-scaffold');
  const text = await readFile(chartPath('web-scaffold'), 'utf8');
  const convert = (args: readonly string[], input = '') => {
    const env = { ...process.env, KUBECONFIG: inject('kubeconfig') };
    return attempt(process.execPath, [resolve(import.meta.dirname, '../kubectl-sluice.ts'), 'convert', ...args], {
      env,
      input,
    });
  };
  const [live, piped, unsupported, missing] = await Promise.all([
    convert(['deployment/demo-web', '-n', namespace]),
    convert(['-f', '-', '-n', namespace], text),
    convert(['-f', '-'], text.replace('securityContext: {}', 'hostNetwork: true')),
    convert(['-f', 'missing.yaml']),
  ]);
  expect(live).toMatchObject({ code: 0, stderr: expect.stringContaining('warning HelmRelease') });
  expect(piped).toMatchObject({ code: 0, stderr: live.stderr });
  const [ofLive, ofPiped] = [live, piped].map(({ stdout }) => parseManifests(Buffer.from(stdout), 'stdout'));
  expect(ofLive).toMatchObject([{ kind: 'AppDeployment' }]);
  expect(ofPiped).toEqual(ofLive);
  expect(unsupported).toEqual({ code: 4, stdout: '', stderr: expect.stringContaining('error HostNetwork') });
  expect(missing).toEqual({ code: 1, stdout: '', stderr: expect.stringContaining('cannot find missing.yaml') });
});
