import { AppDeployment } from '@sluice/api';
import { ConfigMap, type KubeClient } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { configured, gate, gatedCluster } from '../../operator/controllers/app-deployment/testing/gated.ts';
import { settle } from '../../operator/controllers/app-deployment/testing/settled.ts';
import { canary, rollOut, serving, step } from '../../operator/controllers/app-deployment/testing/strategies.ts';
import { planCommand, runCommand } from '../testing/simulated-commands.ts';
import { requireUnshared } from './shared-config.ts';

test('undo names the other application before it restores a ConfigMap that both use', async () => {
  const cluster = gatedCluster(configured);
  const other = { ...cluster.app, metadata: { name: 'billing' } };
  const client = {
    get: async (resource: unknown, { name }: { name: string }) =>
      resource === ConfigMap ? (cluster.configMaps.get(name) ?? cluster.snapshots.get(name)) : undefined,
    list: async ({ kind }: { kind: string }) => ({
      items: { [AppDeployment.kind]: [cluster.app, other], CronJob: [other] }[kind] ?? [],
    }),
  } as unknown as KubeClient;
  const check = () => requireUnshared(client, cluster.app, planCommand(cluster, 'undo'));
  rollOut(cluster, 'v2');
  await expect(check()).resolves.toBeUndefined();
  cluster.configure('settings', { COLOR: 'blue' });
  settle(cluster);
  await expect(check()).rejects.toThrow(
    'restoring ConfigMap settings would also affect AppDeployment billing, CronJob billing',
  );
});

test('undo works while the strategy is invalid, and correcting it does not bring the undone version back', () => {
  const cluster = gatedCluster({ ...configured, strategy: canary(step(50)) });
  rollOut(cluster, 'v2');
  cluster.edit({ gates: [gate('load', 'NextStep')] });
  settle(cluster);
  expect(runCommand(cluster, 'undo')).toBeUndefined();
  settle(cluster);
  cluster.edit({ gates: [] });
  settle(cluster, () => expect(serving(cluster)).toEqual({ v1: 3 }));
});
