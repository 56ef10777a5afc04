import { randomBytes } from 'node:crypto';
import { resolve } from 'node:path';
import { AppDeployment } from '@sluice/api';
import { eventually, Namespace } from '@sluice/runtime';
import { expect, inject, onTestFinished, test } from 'vitest';
import { attempt } from '../hack/local/cluster/command.ts';
import { appDeploymentController } from '../operator/controllers/app-deployment/controller.ts';
import { simulateKubelet } from '../operator/controllers/app-deployment/testing/kubelet.ts';
import { startController } from '../operator/controllers/testing/start-controller.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import { commandGroups } from './command-groups.ts';
import { runPlugin } from './testing/run-plugin.ts';

test('exit codes match the outcome, and undo skips the steps and warns about server-side apply', {
  tags: LONG_TAG,
}, async () => {
  const kubeconfig = inject('kubeconfig');
  const controller = appDeploymentController({ catalog: { drain: 'sluice/drain:1' }, poll: async () => undefined });
  const { client, stop } = await startController(kubeconfig, /^plugin-/, controller);
  onTestFinished(stop);
  const key = { namespace: `plugin-${randomBytes(4).toString('hex')}`, name: 'shop' };
  await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: key.namespace } });
  onTestFinished(await simulateKubelet(client, key.namespace));
  const apply = (version: string) => {
    const strategy = { type: 'Canary', canary: { steps: [{ weight: 50, autoPromote: false }] } };
    const spec = { version, image: `shop:${version}`, ports: [{ name: 'http', containerPort: 8080 }], strategy };
    const object = { apiVersion: 'sluice.dev/v1alpha1', kind: 'AppDeployment', metadata: key, spec };
    return client.apply(AppDeployment, object, { fieldManager: 'gitops' });
  };
  const completed = (version: string) =>
    eventually(`the rollout of ${version}`, { limitMs: 60_000 }, async () => {
      const { to, completionTime } = (await client.get(AppDeployment, key))?.status?.lastRollout ?? {};
      return to === version && completionTime !== undefined;
    });
  const rollout = (command: string) => {
    const args = [resolve(import.meta.dirname, 'kubectl-sluice.ts'), 'rollout', command, 'shop', '-n', key.namespace];
    return attempt(process.execPath, args, { env: { ...process.env, KUBECONFIG: kubeconfig } });
  };

  await apply('v1');
  await completed('v1');
  expect(await rollout('abort')).toMatchObject({ code: 1, stderr: expect.stringContaining('no rollout in progress') });
  await apply('v2');
  expect(await rollout('promote')).toMatchObject({ code: 0, stdout: expect.stringContaining('step 1 of 1') });
  await completed('v2');
  expect(await rollout('undo')).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('Warning: "gitops" manages spec.version, spec.image with server-side apply'),
  });
  await completed('v1');

  const sluice = (line: string) =>
    runPlugin(commandGroups, [...line.split(' '), '-n', key.namespace, '--kubeconfig', kubeconfig]);
  expect(await sluice('set image appd/shop shop:v3')).toMatchObject({
    code: 0,
    stdout: 'shop: image updated, version v3\n',
  });
  expect(await sluice('rollout status shop --timeout 1ms')).toMatchObject({ code: 3 });
  await expect.poll(async () => (await sluice('rollout history shop')).stdout).toMatch(/v3 +RollingOut .* shop:v3/);
  expect(await sluice('rollout promote appd/shop')).toMatchObject({ code: 0 });
  expect(await sluice('rollout status shop -w --timeout 5m')).toMatchObject({ code: 0 });
});
