import { ReplicaSet } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { run } from '../hack/local/cluster/command.ts';
import { clusterEnv } from '../hack/local/cluster/env.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import { waitFor } from './fixtures/cluster.ts';
import { kubectlSluice } from './fixtures/plugin.ts';
import { complete, patient, scene, spec, useShop } from './fixtures/shop.ts';

test('the printed steps replace an AppDeployment by a Deployment without a failed request', {
  tags: LONG_TAG,
}, async () => {
  const { client, kubectl } = await useShop();
  const { env, context } = await clusterEnv();
  await scene(async ({ namespace, apply, reaches, load, seesMore }) => {
    await apply(spec('1', {}, patient));
    await reaches('version 1', complete('1'));
    await load({ HOLD: '6' });

    const flags = ['--context', context, '-n', namespace];
    const { code, stdout, stderr } = await kubectlSluice(namespace, ['convert', 'shop', '--to', 'deployment']);
    expect(code, stderr).toBe(0);
    await run('kubectl', [...flags, 'apply', '-f', '-'], { env, input: stdout });
    for (const [, step] of stderr.matchAll(/^ +kubectl (.*)$/gm)) {
      await run('sh', ['-c', `kubectl --context ${context} ${step}`], { env });
    }

    await waitFor(
      "only the Deployment's ReplicaSet",
      async () => (await client.list(ReplicaSet, { namespace })).items.length === 1,
    );
    // The old pods hold the streams, and every other one has time to terminate.
    expect(await seesMore(150)).toMatchObject({ failed: 0, held: 6, broken: 0 });
    expect((await kubectl('-n', namespace, 'get', 'appd,services,pdb', '-o', 'name')).trim()).toBe('service/shop');
    await kubectl('-n', namespace, 'delete', 'pod/load');
    await waitFor('the old pods to be gone', async () => {
      return (await kubectl('-n', namespace, 'get', 'pods', '-l', 'sluice.dev/revision', '-o', 'name')) === '';
    });
  });
});
