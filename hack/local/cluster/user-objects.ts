import { attempt } from './command.ts';
import { CONTEXT } from './environment.ts';

// Finds what a user has put into the cluster, as opposed to what Kubernetes, the demo and the tests can create again.

export interface ClusterObject {
  readonly kind: string;
  /** Empty for a Namespace. */
  readonly namespace: string;
  readonly name: string;
}

/** Every Sluice resource has children of these types, and its data outlives it in them. */
const TYPES =
  'namespaces,persistentvolumeclaims,leases,configmaps,secrets,services,pods,deployments,statefulsets,daemonsets,cronjobs,jobs';

const DISPOSABLE_NAMESPACE =
  /^(kube-(system|public|node-lease)|local-path-storage|sluice-(system|monitoring|gateway)|e2e-[0-9a-f]{8})$/;
const DEMO_DATA = /^(data-(spot|options)-\d+|options-backups|invoices-ledger)$/;

/** Returns the user's objects as `kind namespace/name`. A namespace of the user stands for its contents. */
export function userObjects(objects: readonly ClusterObject[]): string[] {
  return objects.filter(isUsers).map(({ kind, namespace, name }) => `${kind} ${namespace && `${namespace}/`}${name}`);
}

function isUsers({ kind, namespace, name }: ClusterObject): boolean {
  if (kind === 'Namespace') return !DISPOSABLE_NAMESPACE.test(name) && name !== 'default' && name !== 'sluice-demo';
  if (namespace === 'default') return name !== 'kubernetes' && name !== 'kube-root-ca.crt';
  const isData = kind === 'PersistentVolumeClaim' || (kind === 'Lease' && name.endsWith('-ledger'));
  return namespace === 'sluice-demo' && isData && !DEMO_DATA.test(name);
}

/** Returns the user's objects, or undefined if the API server does not list them. */
export async function findUserObjects(env: NodeJS.ProcessEnv): Promise<string[] | undefined> {
  const fields = '{.kind} {.metadata.namespace} {.metadata.name} {.metadata.deletionTimestamp}';
  const output = `jsonpath={range .items[*]}${fields}{"\\n"}{end}`;
  const args = ['--context', CONTEXT, 'get', TYPES, '--all-namespaces', '--request-timeout=30s', '--output', output];
  const { code, stdout } = await attempt('kubectl', args, { env });
  if (code !== 0) return undefined;
  const objects = stdout.split('\n').flatMap((line) => {
    const [kind = '', namespace = '', name = '', deletedAt = ''] = line.split(' ');
    return name === '' || deletedAt !== '' ? [] : [{ kind, namespace, name }];
  });
  return userObjects(objects);
}
