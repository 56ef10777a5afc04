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
import { withCommit } from '../../../test-harness/stored-formats/source-tree.ts';

/** The commits of the releases that the drill can start from, newest first, and the folder of each one's `make deploy`. */
export const releases = {
  '7d3b1b02': 'hack/local/deploy',
  a20634b1: 'hack/local/deploy',
  b3a4cdb2: 'hack/local/deploy',
  '4a0d689': 'hack/deploy',
} as const;

/**
 * Builds and installs a release with its own code and packages, which requires the Git history. If `needsHistory` is set,
 * it also loads the release's trade history into the cluster, and returns the image's name.
 */
export function installRelease(commit: keyof typeof releases, needsHistory: boolean): Promise<string | undefined> {
  // A release's `make deploy` would first reconfigure the cluster as that release expects it.
  const install = `
    import { kubectlFor } from './${releases[commit]}/kubectl.ts';
    import { installOperator, operatorImages } from './${releases[commit]}/operator.ts';
    const step = { update() {} };
    await installOperator(kubectlFor('${CONTEXT}'), await operatorImages(step, { load: true }), step);`;
  return withCommit({ commit, hasOwnPackages: true }, async ({ root: cwd }) => {
    await run(process.execPath, ['--input-type=module', '--eval', install], { cwd });
    if (!needsHistory) return undefined;
    const output = await run(process.execPath, ['hack/build/images/main.ts', 'build', 'trade-history'], { cwd });
    const image = output.trim().split('\n').at(-1) ?? '';
    await loadImages([image]);
    return image;
  });
}

/** Follows "Migrate from kustomize to Helm" in docs/operations/upgrades.md, and waits until the old pods are gone. */
export async function migrateToChart(kubectl: Kubectl, images: OperatorRefs): Promise<void> {
  const get = (...args: string[]): Promise<string> => kubectl('-n', OPERATOR_NAMESPACE, 'get', ...args);
  const text = await get('configmap', await catalogInUse(kubectl), '-o=jsonpath={.data.catalog\\.yaml}');
  const { orderBook, sequenceCounter } = parse(text) as ImageCatalog;
  await applyChart(['install', '--take-ownership', '--force-conflicts'], {
    image: { registry: 'sluice', tag: splitRef(images.operator).newTag },
    catalog: { drain: images.drain, orderBook, sequenceCounter },
  });
  // The manual's command uses the current context, which may be another cluster.
  const script = `
    kubectl() { command kubectl --context ${CONTEXT} "$@"; }
    helm() { command "$HELM" --kube-context ${CONTEXT} "$@"; }
    ${releaseOwnershipCommand()}`;
  await run('bash', ['-e', '-o', 'pipefail', '-c', script], {
    env: { ...(await clusterEnv()).env, HELM: await helmPath() },
  });
  await removeOldCatalogs(kubectl);
  await eventually('only the new operator runs', { limitMs: 120_000, everyMs: 1_000 }, async () => {
    const running = await get('pods', '-o=jsonpath={.items[*].spec.containers[*].image}');
    return running.split(' ').every((image) => image === images.operator);
  });
}

/** Maps the version that the workloads run to `images`, which replaces the pods of counters and order books. */
export function upgradeCatalog(images: OperatorRefs): Promise<void> {
  const catalog = { ...imageCatalog(images), allowImageChanges: true };
  return applyChart(['upgrade', '--reset-then-reuse-values'], { catalog });
}

async function applyChart(command: readonly string[], values: object): Promise<void> {
  const target = ['sluice', chartDirectory, '--kube-context', CONTEXT, '--namespace', OPERATOR_NAMESPACE];
  await run(await helmPath(), [...command, ...target, '--values', '-', '--wait', '--timeout', '5m'], {
    env: (await clusterEnv()).env,
    input: JSON.stringify(values),
  });
}
