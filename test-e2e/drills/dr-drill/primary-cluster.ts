import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connectKubeconfig } from '@sluice/runtime';
import type { Step } from '../../../cli/screen/screen.ts';
import { run } from '../../../hack/local/cluster/command.ts';
import { clusterEnv } from '../../../hack/local/cluster/env.ts';
import { singleNodeConfig } from '../../../hack/local/cluster/kind-config.ts';
import { layout } from '../../../hack/local/cluster/layout.ts';
import { readState } from '../../../hack/local/cluster/state.ts';
import { type Kubectl, kubectlFor } from '../../../hack/local/deploy/kubectl.ts';
import { installOperator, operatorImages } from '../../../hack/local/deploy/operator.ts';
import { NAMESPACE, Site } from './site.ts';

const NAME = 'sluice-primary';
export const PRIMARY_NODE = `${NAME}-control-plane`;

/** Creates the cluster that the drill loses. It has a separate kubeconfig, so the user's context does not change. */
export async function createPrimaryCluster(cleanUp: AsyncDisposableStack, step: Step): Promise<Site> {
  const folder = await mkdtemp(join(tmpdir(), 'sluice-dr-'));
  cleanUp.defer(() => rm(folder, { recursive: true }));
  const path = join(folder, 'kubeconfig');
  const env = { ...(await clusterEnv()).env, KUBECONFIG: path, KIND_CLUSTER_NAME: NAME };
  const remove = async (): Promise<void> => void (await run('kind', ['delete', 'cluster', '--name', NAME], { env }));
  await remove();
  cleanUp.defer(remove);
  const { nodeImage = '' } = (await readState(layout())) ?? {};
  const flags = ['--image', nodeImage, '--config', '-', '--wait', '180s'];
  await run('kind', ['create', 'cluster', ...flags], { env, input: singleNodeConfig() });
  const images = await operatorImages(step, { load: false });
  await run('kind', ['load', 'docker-image', ...Object.values(images)], { env });
  const kubectl: Kubectl = (...args) => kubectlFor(`kind-${NAME}`)(...args, '--kubeconfig', path);
  await installOperator(kubectl, images, step);
  await kubectl('create', 'namespace', NAMESPACE);
  const { client, close } = await connectKubeconfig({ path });
  cleanUp.defer(close);
  return new Site({ client, kubectl });
}
