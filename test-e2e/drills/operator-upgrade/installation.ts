import type { ImageCatalog } from '@sluice/api';
import { eventually } from '@sluice/runtime';
import { parse } from 'yaml';
import { chartDirectory, helmPath } from '../../../hack/build/chart/helm.ts';
import { releaseOwnershipCommand } from '../../../hack/build/chart/testing/installation.ts';
import { imageCatalog } from '../../../hack/build/images/catalog.ts';
import { run } from '../../../hack/local/cluster/command.ts';
import { CONTEXT, clusterEnv, loadImages } from '../../../hack/local/cluster/env.ts';
import type { Kubectl } from '../../../hack/local/deploy/kubectl.ts';
import {
  catalogInUse,
  OPERATOR_NAMESPACE,
  type OperatorRefs,
  removeOldCatalogs,
} from '../../../hack/local/deploy/operator.ts';
import { splitRef } from '../../../hack/local/deploy/overlay.ts';
import { PREVIOUS_RELEASE, withCommit } from '../../../test-harness/stored-formats/source-tree.ts';
import { runWithSpareCpu } from './cpu-weights.ts';

/** Runs `use` with the root folder of the previous release's code and packages, which requires the Git history. */
export function withPreviousRelease<T>(use: (tree: string) => Promise<T>): Promise<T> {
  return withCommit({ commit: PREVIOUS_RELEASE, hasOwnPackages: true }, ({ root }) => use(root));
}

/** Builds and installs the release in `tree`. Also loads its trade history into the cluster, and returns that image. */
export async function installRelease(tree: string): Promise<string> {
  // A release's `make deploy` would first reconfigure the cluster as that release expects it.
  const install = `
    import { kubectlFor } from './hack/local/deploy/kubectl.ts';
    import { installOperator, operatorImages } from './hack/local/deploy/operator.ts';
    const step = { update() {} };
    await installOperator(kubectlFor('${CONTEXT}'), await operatorImages(step, { load: true }), step);`;
  await run(process.execPath, ['--input-type=module', '--eval', install], { cwd: tree });
  const output = await run(process.execPath, ['hack/build/images/main.ts', 'build', 'trade-history'], { cwd: tree });
  const image = output.trim().split('\n').at(-1) ?? '';
  await loadImages([image]);
  return image;
}

/** Follows "Migrate from kustomize to Helm" in docs/operations/upgrades.md, and waits until the old pods are gone. */
export async function migrateToChart(kubectl: Kubectl, images: OperatorRefs): Promise<void> {
  const get = (...args: string[]): Promise<string> => kubectl('-n', OPERATOR_NAMESPACE, 'get', ...args);
  const text = await get('configmap', await catalogInUse(kubectl), '-o=jsonpath={.data.catalog\\.yaml}');
  const { orderBook, sequenceCounter } = parse(text) as ImageCatalog;
  const added = imageCatalog(images);
  await installChart({
    image: { registry: 'sluice', tag: splitRef(images.operator).newTag },
    catalog: {
      drain: added.drain,
      orderBook: { ...orderBook, ...added.orderBook },
      sequenceCounter: { ...sequenceCounter, ...added.sequenceCounter },
    },
  });
  // The manual's command uses the current context, which may be another cluster.
  const script = `
    kubectl() { command kubectl --context ${CONTEXT} "$@"; }
    helm() { command "$HELM" --kube-context ${CONTEXT} "$@"; }
    ${releaseOwnershipCommand()}`;
  await runWithSpareCpu('bash', ['-e', '-o', 'pipefail', '-c', script], {
    env: { ...(await clusterEnv()).env, HELM: await helmPath() },
  });
  await removeOldCatalogs(kubectl);
  await eventually('only the new operator runs', { limitMs: 120_000, everyMs: 1_000 }, async () => {
    const running = await get('pods', '-o=jsonpath={.items[*].spec.containers[*].image}');
    return running.split(' ').every((image) => image === images.operator);
  });
}

async function installChart(values: object): Promise<void> {
  const command = ['install', '--take-ownership', '--force-conflicts'];
  const target = ['sluice', chartDirectory, '--kube-context', CONTEXT, '--namespace', OPERATOR_NAMESPACE];
  await runWithSpareCpu(await helmPath(), [...command, ...target, '--values', '-', '--wait', '--timeout', '5m'], {
    env: (await clusterEnv()).env,
    input: JSON.stringify(values),
  });
}
