import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from 'vitest';
import { Greeting } from '../../../operator/runtime/examples/greetings.ts';
import { serveGreetings } from '../../../operator/runtime/examples/testing/real-server.ts';
import { ConfigMap, connectKubeconfig, Namespace } from '../../../operator/runtime/index.ts';
import repository from '../../../package.json' with { type: 'json' };
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { run } from '../../local/cluster/command.ts';
import { buildPackages } from './build.ts';

// Tests the packages from an external project that installs their tarballs.

const root = resolve(import.meta.dirname, '../../..');
const examples = join(root, 'operator/runtime/examples');
let project = '';

beforeAll(async () => {
  project = await mkdtemp(join(tmpdir(), 'sluice-packages-'));
  const tarballs = await buildPackages(join(project, 'packages'));
  await writeFile(join(project, 'package.json'), '{"private": true, "type": "module"}');
  // The type declarations of @kubernetes/client-node refer to those of ws, but the package does not install them.
  const install = ['install', '--prefer-offline', '--no-audit', '--no-fund', '@types/ws@8.18.2', ...tarballs];
  await run('npm', install, { cwd: project });
}, 300_000);
afterAll(() => rm(project, { recursive: true }));

test('every entry point of every package can be imported', async () => {
  for (const name of ['runtime', 'api', 'order-book-client', 'sequence-counter-client']) {
    const manifest = JSON.parse(await readFile(join(project, `node_modules/@sluice/${name}/package.json`), 'utf8'));
    const imports = Object.keys(manifest.exports).map((path) => `@sluice/${name}${path.slice(1)}`);
    const program = imports.map((path) => `if (Object.keys(await import('${path}')).length === 0) throw '${path}';`);
    await run(process.execPath, ['--input-type=module', '--eval', program.join('\n')], { cwd: project });
  }
});

test.for(['order-book-client', 'sequence-counter-client'])('%s installs without a registry', async (name) => {
  const alone = await mkdtemp(join(tmpdir(), 'sluice-client-'));
  onTestFinished(() => rm(alone, { recursive: true }));
  await writeFile(join(alone, 'package.json'), '{"private": true}');
  const tarball = join(project, `packages/sluice-${name}-${repository.version}.tgz`);
  await run('npm', ['install', '--offline', '--cache', 'empty', '--no-audit', tarball], { cwd: alone });
  await run(process.execPath, ['--input-type=module', '--eval', `import '@sluice/${name}';`], { cwd: alone });
});

test('the API package does not make npm download the runtime', async () => {
  const manifest = JSON.parse(await readFile(join(project, 'node_modules/@sluice/api/package.json'), 'utf8'));
  expect(Object.keys(manifest.dependencies).filter((name) => name.startsWith('@sluice/'))).toEqual([]);
  expect(manifest.peerDependenciesMeta).toEqual({ '@sluice/runtime': { optional: true } });
});

test('the example operator from the documentation compiles in strict mode and works', {
  tags: LONG_TAG,
  timeout: 300_000,
}, async () => {
  // The example reconciles all namespaces, so it needs an API group that no parallel test uses.
  const group = 'packages.example.org';
  const source = await readFile(join(examples, 'greetings.ts'), 'utf8');
  await writeFile(join(project, 'greetings.ts'), source.replaceAll(Greeting.group, group));
  const [, list = ''] = /```ts\n([\s\S]+?)```/.exec(await readFile(join(root, 'operator/api/README.md'), 'utf8')) ?? [];
  await writeFile(join(project, 'list.ts'), list);
  const compilerOptions = { module: 'nodenext', strict: true, skipLibCheck: false, noEmit: true, types: ['node'] };
  await writeFile(join(project, 'tsconfig.json'), JSON.stringify({ compilerOptions, include: ['*.ts'] }));
  await run(join(root, 'node_modules/.bin/tsc'), ['--project', project]);

  const cluster = await connectKubeconfig({ path: inject('kubeconfig') });
  const greetings = await serveGreetings(cluster.client, group);
  const namespace = `packages-${randomUUID().slice(0, 8)}`;
  await cluster.client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  const env = { ...process.env, KUBECONFIG: inject('kubeconfig'), METRICS_PORT: '0' };
  const operator = spawn(process.execPath, ['greetings.ts'], { cwd: project, env, stdio: 'ignore' });
  try {
    const metadata = { name: 'packed', namespace };
    await cluster.client.create(greetings, {
      apiVersion: `${group}/v1`,
      kind: 'Greeting',
      metadata,
      spec: { names: ['ann'] },
    });
    const greeted = async () => (await cluster.client.get(ConfigMap, metadata))?.data;
    await expect.poll(greeted, { timeout: 60_000 }).toEqual({ ann: 'Hello, ann!' });
    await run(process.execPath, ['list.ts'], { cwd: project, env });
  } finally {
    operator.kill();
    await once(operator, 'exit');
    cluster.close();
  }
});
