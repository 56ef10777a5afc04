import { type KubeClient, Pod } from '@sluice/runtime';
import type { Step } from '../../../cli/screen/screen.ts';
import { buildImages } from '../../build/images/build.ts';
import { catalogImages, catalogYaml, imageCatalog, type LaterVersions } from '../../build/images/catalog.ts';
import { loadImages } from '../cluster/env.ts';
import { killContainer } from './containers.ts';
import { type Kubectl, untilEstablished } from './kubectl.ts';
import { writeOverlay } from './overlay.ts';
import { rolledOut } from './rollout.ts';

export const OPERATOR_NAMESPACE = 'sluice-system';
const DEPLOYMENT = 'deployment/sluice-operator';
const PODS = 'app.kubernetes.io/name=sluice-operator';

export type OperatorRefs = Readonly<Record<'operator' | (typeof catalogImages)[number], string>>;

/** Builds the images of the operator and its workloads, and loads them into the kind cluster unless `load` is false. */
export async function operatorImages(step: Step, { load }: { load: boolean }): Promise<OperatorRefs> {
  const refs = await buildImages(['operator', ...catalogImages], { report: (line) => step.update(line) });
  if (load) {
    step.update('loading images into the nodes');
    await loadImages(Object.values(refs));
  }
  return refs;
}

/**
 * Installs or updates the CRDs and the operator, and waits until the new pods are ready. Nothing changes or restarts if
 * the cluster is up to date. `watched` limits the operator's permissions to those namespaces; an empty list means all.
 */
export async function installOperator(
  kubectl: Kubectl,
  refs: OperatorRefs & LaterVersions,
  step: Step,
  watched: readonly string[] = [],
): Promise<void> {
  step.update('CRDs');
  await kubectl('apply', '--server-side', '--force-conflicts', '-f', 'crds/');
  await untilEstablished(kubectl, '-f', 'crds/');
  await untilNotTerminating(kubectl, step);
  step.update('operator');
  const folder = await writeOverlay({
    name: 'operator',
    base: watched.length > 0 ? 'config/namespaced' : 'config/default',
    watched,
    images: { 'sluice/operator': refs.operator },
    // Point the operator at the Prometheus from config/prometheus, which may or may not be installed.
    flags: ['--prometheus-url=http://prometheus.sluice-monitoring:9090'],
    configMap: { name: 'sluice-catalog', files: { 'catalog.yaml': catalogYaml(imageCatalog(refs)) } },
  });
  await kubectl('apply', '--server-side', '--force-conflicts', '-k', folder);
  if (watched.length > 0) await removeClusterRoles(kubectl);
  await rolledOut(kubectl, OPERATOR_NAMESPACE, DEPLOYMENT, step);
  await removeOldCatalogs(kubectl);
}

/** Deletes the ClusterRoles and ClusterRoleBindings left by an earlier cluster-wide installation. */
async function removeClusterRoles(kubectl: Kubectl): Promise<void> {
  const names = ['sluice-operator', 'sluice-operator-cluster-reader'];
  const all = names.flatMap((name) => [`clusterrole/${name}`, `clusterrolebinding/${name}`]);
  await kubectl('delete', ...all, '--ignore-not-found');
}

/**
 * Waits for a pending deletion of the operator's namespace, because nothing can be created in a terminating namespace.
 */
async function untilNotTerminating(kubectl: Kubectl, step: Step): Promise<void> {
  const phase = await kubectl(
    'get',
    'namespace',
    OPERATOR_NAMESPACE,
    '--ignore-not-found',
    '-o=jsonpath={.status.phase}',
  );
  if (phase.trim() !== 'Terminating') return;
  step.update('waiting for the old namespace to be deleted');
  await kubectl('wait', '--for=delete', `namespace/${OPERATOR_NAMESPACE}`, '--timeout=180s');
}

/** Returns the name of the ConfigMap from which the operator reads its image catalog. */
export async function catalogInUse(kubectl: Kubectl): Promise<string> {
  const name = '-o=jsonpath={.spec.template.spec.volumes[?(@.name=="catalog")].configMap.name}';
  return (await kubectl('get', DEPLOYMENT, '-n', OPERATOR_NAMESPACE, name)).trim();
}

/** Deletes unused image catalogs. Each version of the catalog is a separate ConfigMap. */
export async function removeOldCatalogs(kubectl: Kubectl): Promise<void> {
  const inNamespace = ['-n', OPERATOR_NAMESPACE];
  const used = await catalogInUse(kubectl);
  const all = await kubectl('get', 'configmaps', ...inNamespace, '-o', 'name');
  const old = all.split('\n').filter((name) => name.startsWith('configmap/sluice-catalog-') && !name.endsWith(used));
  if (used !== '' && old.length > 0) await kubectl('delete', ...inNamespace, ...old);
}

/** Scales the operator to zero while `body` runs. Resolves when the original number of replicas is available again. */
export async function withoutOperator(kubectl: Kubectl, body: () => Promise<void>): Promise<void> {
  const inNamespace = (...args: string[]): Promise<string> => kubectl('-n', OPERATOR_NAMESPACE, ...args);
  const replicas = await inNamespace('get', DEPLOYMENT, '-o=jsonpath={.spec.replicas}');
  await inNamespace('scale', DEPLOYMENT, '--replicas=0');
  try {
    await inNamespace('wait', '--for=delete', 'pod', '-l', PODS, '--timeout=120s');
    await body();
  } finally {
    await inNamespace('scale', DEPLOYMENT, `--replicas=${replicas}`);
  }
  await inNamespace('rollout', 'status', DEPLOYMENT, '--timeout=180s');
}

/** Sends SIGKILL to all operator pods at the same time. */
export async function killOperator(client: KubeClient): Promise<void> {
  const namespace = OPERATOR_NAMESPACE;
  const { items } = await client.list(Pod, { namespace, labelSelector: PODS });
  await Promise.all(items.map(({ metadata }) => killContainer(client, { namespace, name: metadata.name })));
}
