import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { connectKubeconfig, isConflict, type KubeClient, type KubeObject } from '@sluice/runtime';
import { parse } from 'yaml';

/** An identity with its own permissions on a test API server. */
export interface Account {
  readonly username: string;
  readonly kubeconfig: string;
  readonly client: KubeClient;
  readonly close: () => void;
}

interface Kubeconfig {
  readonly users: readonly { readonly name: string; readonly user: object }[];
}

/** Authenticates as a ServiceAccount, creating it if necessary. Uses a token from the API server, not impersonation. */
export async function asAccount(
  admin: KubeClient,
  kubeconfig: string,
  { namespace, name }: { readonly namespace: string; readonly name: string },
): Promise<Account> {
  const accounts = `/api/v1/namespaces/${namespace}/serviceaccounts`;
  await recreate(admin, accounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name } });
  const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: { expirationSeconds: 3600 } };
  const answer = (await admin.raw('POST', `${accounts}/${name}/token`, request)) as { status: { token: string } };
  const config = parse(await readFile(kubeconfig, 'utf8')) as Kubeconfig;
  const users = config.users.map((entry) => ({ ...entry, user: { token: answer.status.token } }));
  // The control plane deletes its directory, and with it this file, when it stops.
  const path = join(await mkdtemp(join(dirname(kubeconfig), 'account-')), 'kubeconfig');
  await writeFile(path, JSON.stringify({ ...config, users }), { mode: 0o600 });
  const { client, close } = await connectKubeconfig({ path });
  return { username: `system:serviceaccount:${namespace}:${name}`, kubeconfig: path, client, close };
}

/** Binds a ClusterRole to an account in one namespace. */
export async function grant(
  admin: KubeClient,
  account: Account,
  clusterRole: string,
  namespace: string,
): Promise<void> {
  const [, , accountNamespace = '', name = ''] = account.username.split(':');
  await recreate(admin, `/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}/rolebindings`, {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: { name: `${clusterRole}-${name}` },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: clusterRole },
    subjects: [{ kind: 'ServiceAccount', name, namespace: accountNamespace }],
  });
}

/** Binds a ClusterRole to an account in all namespaces. */
export async function grantEverywhere(admin: KubeClient, { username }: Account, clusterRole: string): Promise<void> {
  const [, , namespace = '', name = ''] = username.split(':');
  await recreate(admin, '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name: `${clusterRole}-${namespace}-${name}` },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: clusterRole },
    subjects: [{ kind: 'ServiceAccount', name, namespace }],
  });
}

/** Creates an object, or resolves to undefined if it already exists, because several suites share one control plane. */
export async function recreate(admin: KubeClient, path: string, object: object): Promise<KubeObject | undefined> {
  try {
    return (await admin.raw('POST', path, object)) as KubeObject;
  } catch (error) {
    if (isConflict(error)) return undefined;
    throw error;
  }
}
