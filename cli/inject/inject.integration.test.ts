import { join, resolve } from 'node:path';
import { expect, inject, test } from 'vitest';
import { helmPath } from '../../hack/build/chart/helm.ts';
import { run } from '../../hack/local/cluster/command.ts';
import { controlPlaneBinaries, kubernetesMinor } from '../../test-harness/control-plane/binaries.ts';
import { directoryWith } from '../testing/app-directory.ts';
import { chartPath } from '../testing/charts.ts';
import { runPlugin } from '../testing/run-plugin.ts';
import { addInjectCommands } from './command.ts';

const plugin = resolve(import.meta.dirname, '../kubectl-sluice.ts');

test("the API server accepts kustomize's output after it has passed through a pipe", async () => {
  const { kubectl } = await controlPlaneBinaries();
  const folder = await directoryWith({
    'kustomization.yaml': `resources: [${chartPath('web-scaffold')}]\nnamespace: default`,
  });
  const rendered = await run(kubectl, ['kustomize', '--load-restrictor=LoadRestrictionsNone', folder]);
  const input = await run(process.execPath, [plugin, 'inject', '-f', '-', '--image', 'drain:1'], { input: rendered });
  const create = [
    '--kubeconfig',
    inject('kubeconfig'),
    'create',
    '--dry-run=server',
    '--validate=strict',
    '-o',
    'yaml',
    '-f',
    '-',
  ];
  expect(await run(kubectl, create, { input })).toContain('/sluice-drain/drain');
});

test('Helm runs the plugin as a post-renderer on its own scaffold chart', async () => {
  const helm = await helmPath();
  const command = { command: process.execPath, args: [plugin, 'inject', '-f', '-', '--image', 'drain:1'] };
  const manifest = {
    apiVersion: 'v1',
    type: 'postrenderer/v1',
    name: 'sluice',
    version: '1.0.0',
    runtime: 'subprocess',
    runtimeConfig: { platformCommand: [command] },
  };
  const cwd = await directoryWith({ 'plugins/sluice/plugin.yaml': JSON.stringify(manifest) });
  const env = { ...process.env, HELM_PLUGINS: join(cwd, 'plugins') };
  await run(helm, ['create', 'web'], { cwd });
  expect(await run(helm, ['template', 'web', './web', '--post-renderer', 'sluice'], { cwd, env })).toMatch(
    /# Source: web\/templates\/deployment.yaml[\s\S]*\/sluice-drain\/drain/,
  );
});

test('the policy has the API version that the cluster serves, and needs --image without an operator', async () => {
  const policy = (...args: string[]) =>
    runPlugin([addInjectCommands], ['inject-policy', '--kubeconfig', inject('kubeconfig'), ...args]);
  const { stdout, stderr } = await policy('--image', 'drain:1');
  if (kubernetesMinor < 34) return expect(stderr).toContain('this cluster does not serve MutatingAdmissionPolicy');
  expect(stdout).toContain(`apiVersion: admissionregistration.k8s.io/${kubernetesMinor < 36 ? 'v1beta1' : 'v1'}\n`);
  expect(await policy()).toMatchObject({ code: 1, stderr: expect.stringContaining('Specify it with --image') });
});
