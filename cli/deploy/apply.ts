/** The requests with which deploy-apps checks the cluster and writes AppDeployments. */
import { AppDeployment } from '@sluice/api';
import {
  apiVersionOf,
  ConfigMap,
  canonicalJson,
  Deployment,
  Ingress,
  KubeApiError,
  type KubeClient,
  type KubeObject,
  keyOf,
  Namespace,
  type Resource,
  Service,
} from '@sluice/runtime';
import { DeployError } from '../errors.ts';
import { hasStatus, ignoreForbidden } from '../inventory/optional-reads.ts';
import type { AppManifest } from './app-manifests.ts';
import type { Destination } from './destination.ts';

const FIELD_MANAGER = 'deploy-apps';
/** The field manager of the content that "kubectl sluice rollout undo" restores. */
const UNDO_MANAGER = 'sluice';
const API_PATH = `/apis/${apiVersionOf(AppDeployment)}`;

/** Checks that the cluster is reachable and serves the Sluice API. Discovery needs no cluster-wide permissions. */
export async function requireOperator({ cluster, context, local }: Destination): Promise<void> {
  try {
    await cluster.client.raw('GET', API_PATH, undefined, { timeoutMs: 5000 });
  } catch (error) {
    if (hasStatus(error, 404)) {
      const remedy = local === undefined ? 'Install the Sluice operator' : 'Run "make deploy" to install the operator';
      throw new DeployError(`the AppDeployment CRD is not installed in context ${context}. ${remedy}`);
    }
    const remedy = local === undefined ? `Check the context ${context}` : 'Run "make kind-up" to start it';
    throw new DeployError(`cannot reach the cluster (${(error as Error).message}). ${remedy}`);
  }
}

export type Applied = Pick<AppManifest, 'object' | 'configMaps' | 'routes'>;

/** Validates every AppDeployment with a server-side dry run before applying anything. */
export async function applyAll(
  client: KubeClient,
  apps: readonly Applied[],
  note: (line: string) => void,
): Promise<void> {
  for (const [name, own] of Map.groupBy(apps, ({ object }) => object.metadata.namespace ?? '')) {
    await ensureNamespace(
      client,
      name,
      own.every(({ object }) => object.spec.template?.podDefaults !== 'Kubernetes'),
    );
  }
  for (const { object } of apps) await validateWithDryRun(client, object);
  for (const { object, configMaps, routes } of apps) {
    for (const configMap of configMaps as unknown as readonly ConfigMap[]) {
      const { name } = configMap.metadata;
      const hasChanged = await applyConfigMap(client, configMap, note);
      if (hasChanged && !object.spec.configMaps?.some((one) => one.name === name))
        note(`ConfigMap ${name} has changed, which replaces no pod unless you list it in spec.configMaps`);
    }
    await client.apply(AppDeployment, object, { fieldManager: FIELD_MANAGER });
    for (const route of routes as unknown as readonly KubeObject[]) {
      const resource = (route.kind === 'Service' ? Service : Ingress) as Resource<KubeObject>;
      await client
        .apply(resource, route, { fieldManager: FIELD_MANAGER, force: false })
        .catch((error: unknown) => reportNotApplied(route, error, note));
    }
  }
}

/** A conflict with another tool or a missing permission does not stop the release. */
function reportNotApplied({ kind, metadata }: KubeObject, error: unknown, note: (line: string) => void): void {
  const message = `${kind} ${metadata.name} was not applied: ${(error as Error).message}`;
  if (!hasStatus(error, 409) && !hasStatus(error, 403)) throw new DeployError(message);
  note(`${message}. Apply it with kubectl if the cluster should have this content`);
}

/**
 * Resolves to whether it changed an existing ConfigMap. Leaves it alone if another tool has given it other values, or if the
 * user may not write it.
 */
async function applyConfigMap(client: KubeClient, object: ConfigMap, note: (line: string) => void): Promise<boolean> {
  const apply = (force: boolean): Promise<ConfigMap> =>
    client.apply(ConfigMap, object, { fieldManager: FIELD_MANAGER, force });
  try {
    const before = await client.get(ConfigMap, keyOf(object));
    const after = await apply(false).catch((error: unknown) => {
      const managers = error instanceof KubeApiError ? error.conflicts.map(({ manager }) => manager) : [];
      if (managers.length > 0 && managers.every((manager) => manager === UNDO_MANAGER)) return apply(true);
      throw error;
    });
    return before !== undefined && canonicalJson(before.data ?? {}) !== canonicalJson(after.data ?? {});
  } catch (error) {
    reportNotApplied(object, error, note);
    return false;
  }
}

/** Refuses to start a converted app beside its running Deployment, whose Service it would have to adopt. */
export async function requireNoDeployment(client: KubeClient, namespace: string, name: string): Promise<void> {
  const running = await client.get(Deployment, { namespace, name }).catch(ignoreForbidden);
  if (running === undefined) return;
  throw new DeployError(
    `Deployment ${name} is running in namespace ${namespace}. To migrate it without downtime, run: kubectl sluice convert ${name} -n ${namespace}`,
  );
}

/** Pods with the defaults of Kubernetes rarely meet the restricted standard, so their namespace only audits it. */
async function ensureNamespace(client: KubeClient, name: string, isRestricted: boolean): Promise<void> {
  try {
    if ((await client.get(Namespace, { namespace: '', name })) !== undefined) return;
  } catch (error) {
    // A user whose permissions are limited to the namespace cannot create it either.
    if (hasStatus(error, 403)) return;
    throw error;
  }
  const labels = { [`pod-security.kubernetes.io/${isRestricted ? 'enforce' : 'audit'}`]: 'restricted' };
  await client.apply(
    Namespace,
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } },
    { fieldManager: FIELD_MANAGER },
  );
}

/** Validates the object with a dry-run create. AlreadyExists is not treated as an error. */
async function validateWithDryRun(client: KubeClient, object: AppManifest['object']): Promise<void> {
  const { name, namespace } = object.metadata;
  const path = `${API_PATH}/namespaces/${namespace}/${AppDeployment.plural}?dryRun=All&fieldValidation=Strict`;
  try {
    await client.raw('POST', path, object);
  } catch (error) {
    if (error instanceof KubeApiError && error.reason === 'AlreadyExists') return;
    throw new DeployError(`${name}: ${(error as Error).message}`);
  }
}
