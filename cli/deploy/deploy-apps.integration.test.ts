import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { delimiter, join, resolve } from 'node:path';
import { AppDeployment } from '@sluice/api';
import { ConfigMap, eventually, type KubeClient, Namespace, Pod } from '@sluice/runtime';
import { beforeAll, expect, inject, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { appDeploymentController } from '../../operator/controllers/app-deployment/controller.ts';
import { simulateKubelet } from '../../operator/controllers/app-deployment/testing/kubelet.ts';
import { startController } from '../../operator/controllers/testing/start-controller.ts';
import { LONG_TAG } from '../../test-harness/tier.ts';
import { appYaml, directoryWith, ordinaryProject } from '../testing/app-directory.ts';

// The API server and the controller are real. docker and kind are scripts that record their arguments, because these
// tests have no container engine. test-e2e/own-app.test.ts uses the real programs.

const TOOL = `#!/bin/sh
echo "$(basename "$0") $*" >> "$(dirname "$0")/calls"
if [ "$1" = "$FAILS" ]; then echo "denied: $1" >&2; exit 1; fi
if [ "$FAILS" = interrupted ] && [ "$1" = build ]; then kill -INT $PPID; fi
if [ "$2" = inspect ]; then echo sha256:0123456789abcdef; fi
`;
const REGISTRY = ['--registry', 'registry.test/team'];

let client: KubeClient;

beforeAll(async () => {
  const controller = appDeploymentController({ catalog: { drain: 'sluice/drain:1' }, poll: async () => undefined });
  const running = await startController(inject('kubeconfig'), /^own-app-/, controller);
  client = running.client;
  return running.stop;
});

/** Creates a namespace, an app's directory, and a kubeconfig whose current context has that namespace. */
async function setUp(context: string, files: Record<string, string> = { 'app.yaml': appYaml('shop') }) {
  const namespace = `own-app-${randomBytes(4).toString('hex')}`;
  await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  const directory = await directoryWith({ Dockerfile: 'FROM scratch\n', ...files });
  const tools = await directoryWith({ docker: TOOL, kind: TOOL, calls: '' });
  const config = parse(await readFile(inject('kubeconfig'), 'utf8'));
  const contexts = [{ name: context, context: { ...config.contexts[0].context, namespace } }];
  const kubeconfig = join(tools, 'kubeconfig');
  await writeFile(kubeconfig, stringify({ ...config, contexts, 'current-context': context }));
  const start = (args: readonly string[], failingCommand = '') => {
    const env = {
      ...process.env,
      KUBECONFIG: kubeconfig,
      PATH: `${tools}${delimiter}${process.env.PATH}`,
      FAILS: failingCommand,
    };
    const child = spawn(process.execPath, [resolve(import.meta.dirname, '../main.ts'), directory, ...args], { env });
    onTestFinished(() => void child.kill());
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
    return { output: () => output, result: once(child, 'close').then(([code]) => ({ code, output })) };
  };
  const calls = async () => (await readFile(join(tools, 'calls'), 'utf8')).trim().split('\n');
  return { namespace, directory, start, calls, app: () => client.get(AppDeployment, { namespace, name: 'shop' }) };
}

test('only our samples deploy: any directory is built, pushed and rolled out, and pod failures are shown', async () => {
  const { namespace, directory, start, calls, app } = await setUp('production');
  let starts = false;
  onTestFinished(await simulateKubelet(client, namespace, { starts: () => starts }));
  const run = start([...REGISTRY, '--platform', 'linux/arm64']);
  const { metadata } = await eventually('a pod', { limitMs: 90_000 }, async () => {
    return (await client.list(Pod, { namespace })).items[0];
  });
  const fails = (waiting: object, lastState = {}) => {
    const container = {
      name: 'app',
      ready: false,
      restartCount: 0,
      image: 'i',
      imageID: '',
      state: { waiting },
      lastState,
    };
    const status = { containerStatuses: [container] };
    return client.mergePatch(Pod, { namespace, name: metadata.name }, { status }, { subresource: 'status' });
  };

  await fails({ reason: 'ImagePullBackOff', message: 'pull access denied' });
  await expect.poll(run.output).toContain(`shop: ${metadata.name}: ImagePullBackOff: pull access denied`);
  await fails({ reason: 'CrashLoopBackOff' }, { terminated: { exitCode: 137, reason: 'OOMKilled' } });
  await expect.poll(run.output).toContain('CrashLoopBackOff\n  container app exited with code 137 (OOMKilled)');
  starts = true;

  expect(await run.result).toMatchObject({ code: 0, output: expect.stringContaining('1 of 1 pods at 1.0.0') });
  const image = 'registry.test/team/shop:1.0.0-0123456789ab';
  expect((await app())?.spec.image).toBe(image);
  const [build, ...rest] = await calls();
  expect(build).toContain(`--build-arg VERSION=1.0.0 --platform linux/arm64 ${directory}`);
  expect(rest.at(-1)).toBe(`docker push ${image}`);
});

test('an ordinary folder with a Deployment and a ConfigMap deploys into a new namespace', async () => {
  const { namespace: existing, directory, start } = await setUp('production', ordinaryProject);
  const namespace = `${existing}-new`;
  onTestFinished(await simulateKubelet(client, namespace));
  expect(await start([...REGISTRY, '--namespace', namespace]).result).toMatchObject({
    code: 0,
    output: expect.stringContaining('1 of 1 pods at 1.0.0'),
  });
  expect((await client.get(ConfigMap, { namespace, name: 'settings' }))?.data).toEqual({ COLOR: 'red' });

  // `rollout undo` writes the ConfigMap like this.
  const key = { namespace, name: 'settings' };
  await client.apply(
    ConfigMap,
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: key, data: { COLOR: 'old' } } as ConfigMap,
    { fieldManager: 'sluice' },
  );
  await writeFile(
    join(directory, 'k8s/settings.yaml'),
    ordinaryProject['k8s/settings.yaml']?.replace('red', 'blue') ?? '',
  );
  const again = await start([...REGISTRY, '--namespace', namespace]).result;
  expect(again).toMatchObject({ code: 0, output: expect.not.stringContaining('unchanged') });
  expect((await client.get(ConfigMap, key))?.data).toEqual({ COLOR: 'blue' });
});

test('Ctrl-C during the build applies nothing', async () => {
  const { start, app } = await setUp('production');
  expect(await start(REGISTRY, 'interrupted').result).toEqual({
    code: 130,
    output: expect.stringContaining('Nothing was applied'),
  });
  expect(await app()).toBeUndefined();
});

test('without a registry, the image is loaded into the kind cluster of the context', { tags: [LONG_TAG] }, async () => {
  const { start, calls, app } = await setUp('kind-dev');
  expect(await start(['--context', 'kind-dev', '--no-wait']).result).toMatchObject({ code: 0 });
  const image = 'kind.local/shop:1.0.0-0123456789ab';
  expect((await calls()).at(-1)).toBe(`kind load docker-image --name dev ${image}`);
  expect((await app())?.spec.image).toBe(image);
});

test.for<[string, string[], string, number, string]>([
  ['a failed build', REGISTRY, 'build', 1, 'docker build failed:\n  denied: build'],
  ['a failed push', REGISTRY, 'push', 1, 'docker login'],
  ['a dry run', [...REGISTRY, '--dry-run'], 'push', 0, 'image: registry.test/team/shop:1.0.0-0123456789ab'],
  ['a cluster that needs a registry', ['--context', 'production'], '', 1, 'Pass --registry'],
  ['a registry URL', ['--registry', 'https://registry.test'], '', 2, '--registry must be a host'],
])('%s applies nothing', { tags: [LONG_TAG] }, async ([, args, failingCommand, code, message]) => {
  const { start, app } = await setUp('production');
  expect(await start(args, failingCommand).result).toEqual({ code, output: expect.stringContaining(message) });
  expect(await app()).toBeUndefined();
});
