import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { AppDeployment } from '@sluice/api';
import { eventually } from '@sluice/runtime';
import type { Step } from '../../../cli/screen/screen.ts';
import { run } from '../../../hack/local/cluster/command.ts';
import { type HeldConnections, holdConnections } from '../../../workloads/node-app/testing/load/hold-connections.ts';
import { type ForeignCluster, NAMESPACE, patience } from './cluster.ts';
import type { Release } from './install.ts';

const key = { namespace: NAMESPACE, name: 'shop' };

/**
 * Migrates a Deployment as docs/app-deployment/migration.md describes, and replaces its pods while streams are open.
 * Returns the number of streams that broke.
 */
export async function convertAndRollOut(cluster: ForeignCluster, release: Release, step: Step): Promise<number> {
  const { env } = cluster;
  const plugin = (...args: string[]): Promise<string> =>
    run(process.execPath, [release.plugin, ...args, '-n', NAMESPACE], { env });
  step.update('starting the Deployment');
  const manifests = await readFile(join(import.meta.dirname, 'shop.yaml'), 'utf8');
  await cluster.apply(manifests.replace('image: IMAGE', `image: ${release.appImage}`));
  await cluster.kubectl('wait', 'deployment/shop', '--for=condition=Available', '--timeout=5m');
  const formerPods = await cluster.kubectl('get', 'pods', '--selector=app.kubernetes.io/name=shop', '--output=name');

  step.update('converting');
  await cluster.apply(await plugin('convert', 'shop'));
  await cluster.kubectl('annotate', 'service', 'shop', 'sluice.dev/adopt-by=AppDeployment/shop');
  await cluster.kubectl('wait', 'appd/shop', '--for=condition=Ready', '--timeout=5m');
  const held = await holdOnNewPods(await cluster.urlOf('shop'), formerPods.split('\n'));
  await cluster.kubectl('delete', 'deployment', 'shop', '--cascade=foreground');

  step.update(`rolling out under ${held.ledger().open} streams`);
  const before = (await cluster.client.get(AppDeployment, key))?.status?.currentRevision;
  await cluster.kubectl('patch', 'appd/shop', '--type=merge', '--patch', '{"spec":{"version":"2.0.0"}}');
  await eventually('the new version serves while the old pods drain', patience, async () => {
    const status = (await cluster.client.get(AppDeployment, key))?.status;
    const reason = status?.conditions?.find(({ type }) => type === 'Progressing')?.reason;
    return status?.currentRevision !== before && (reason === 'Draining' || reason === 'RolloutComplete');
  });
  const { broken } = await held.release();
  for (const connection of broken) console.error(`broken connection: ${JSON.stringify(connection)}`);
  await plugin('rollout', 'status', 'shop');
  return broken.length;
}

/** Opens the streams again until none reaches a former pod, because kube-proxy follows a new selector with a delay. */
function holdOnNewPods(baseUrl: string, formerPods: readonly string[]): Promise<HeldConnections> {
  return eventually('new connections reach only the pods of the AppDeployment', patience, async () => {
    const held = await holdConnections({ baseUrl, webSockets: 20, eventStreams: 20 });
    const pods = await eventually('every stream has named its pod', patience, async () =>
      'unknown' in held.pods() ? undefined : Object.keys(held.pods()),
    );
    if (held.ledger().broken.length > 0 || !pods.some((pod) => formerPods.includes(`pod/${pod}`))) return held;
    await held.release();
    return undefined;
  });
}
