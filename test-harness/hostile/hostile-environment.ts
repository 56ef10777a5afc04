import { writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { RELEASE } from '@sluice/api';
import { apiVersionOf, type Cluster, connectKubeconfig, type KubeObject, keyOf, type Resource } from '@sluice/runtime';
import { eventually } from '@sluice/runtime/clock';
import { type Account, asAccount, grantEverywhere } from '../../operator/controllers/testing/access/as-account.ts';
import { operatorAccount } from '../../operator/controllers/testing/access/operator-account.ts';
import { install } from '../../operator/controllers/testing/access/policies.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { type ControlPlane, startControlPlane } from '../control-plane/index.ts';
import { type Program, startProgram } from '../misbehaving-clients/program.ts';

const root = resolve(import.meta.dirname, '../..');
const START_MS = 60_000;

/**
 * A test environment: a real API server with Sluice's policies, the real operator with its own RBAC permissions, and
 * foreign objects, which the operator does not own and must never modify.
 */
export interface HostileEnvironment {
  /** A connection with admin permissions. */
  readonly cluster: Cluster;
  /** The service account that the operator runs as. */
  readonly account: Account;
  /** The namespace of the foreign objects and the Sluice resources. */
  readonly namespace: string;
  readonly operator: () => Program;
  /** Returns how many times the operator exited unexpectedly. */
  readonly operatorRestarts: () => number;
  /** Restarts the operator, so that the objects that it received as watch events arrive again in its initial list. */
  restartOperator(): Promise<void>;
  /**
   * Creates an object as a user with the built-in `edit` role. It takes JSON text, which may be nested more deeply than
   * this process could serialize.
   */
  createText(resource: Resource, namespace: string, text: string): Promise<void>;
  /** Creates an object that the operator must never modify. */
  createForeign<T extends KubeObject>(resource: Resource<T>, object: T): Promise<T>;
  /** Returns the names of the foreign objects that were modified or deleted. */
  changed(): Promise<string[]>;
  stop(): Promise<void>;
}

/**
 * A test case in which a user with ordinary permissions calls the API server. `run` rejects if the operator mishandles
 * it.
 */
export interface ServerCase {
  readonly name: string;
  run(environment: HostileEnvironment): Promise<void>;
}

export async function startEnvironment(namespace: string): Promise<HostileEnvironment> {
  // One case exhausts the Service IP range, so the range must be small.
  const apiServerFlags = ['--service-cluster-ip-range=10.97.0.0/24'];
  const plane = await startControlPlane({ crds: [join(root, 'crds')], apiServerFlags });
  try {
    return await environmentOn(plane, namespace);
  } catch (error) {
    await plane.stop();
    throw error;
  }
}

async function environmentOn(plane: ControlPlane, namespace: string): Promise<HostileEnvironment> {
  await plane.kubectl('create', 'namespace', namespace);
  const cluster = await connectKubeconfig({ path: plane.kubeconfigPath });
  const catalog = join(plane.directory, 'catalog.json');
  const images = { drain: 'drain:1', orderBook: { [RELEASE]: 'book:1' }, sequenceCounter: { [RELEASE]: 'counter:1' } };
  // The operator parses the image catalog as YAML, and JSON is valid YAML.
  await writeFile(catalog, JSON.stringify(images));
  const { client } = cluster;
  for (const file of ['admission/ledger-policy.yaml', 'rbac/user-roles.yaml']) await install(client, file);
  const user = await asAccount(client, plane.kubeconfigPath, { namespace, name: 'user' });
  await grantEverywhere(client, user, 'edit');
  const account = await operatorAccount(plane.kubeconfigPath);
  await until('the built-in edit role includes the Sluice resources', () => mayCreateApps(user));
  let operator = await startOperator(account, catalog);
  let died = 0;
  const foreign: { readonly resource: Resource; readonly object: KubeObject }[] = [];
  return {
    cluster,
    account,
    namespace,
    operator: () => operator,
    operatorRestarts: () => died + (operator.isAlive() ? 0 : 1),
    async restartOperator() {
      if (!operator.isAlive()) died++;
      await operator.stop();
      operator = await startOperator(account, catalog);
    },
    async createText(resource, of, text) {
      const file = join(plane.directory, 'object.json');
      await writeFile(file, text);
      const path = `/apis/${apiVersionOf(resource)}/namespaces/${of}/${resource.plural}`;
      await plane.kubectl('--kubeconfig', user.kubeconfig, 'create', '--raw', path, '-f', file);
    },
    async createForeign(resource, object) {
      const created = await client.create(resource, object);
      foreign.push({ resource, object: created });
      return created;
    },
    async changed() {
      const names: string[] = [];
      for (const { resource, object } of foreign) {
        const now = (await client.get(resource, keyOf(object)))?.metadata;
        const { uid, resourceVersion } = object.metadata;
        if (now?.uid !== uid || now?.resourceVersion !== resourceVersion) {
          names.push(`${resource.kind} ${object.metadata.namespace}/${object.metadata.name}`);
        }
      }
      return names;
    },
    async stop() {
      await operator.stop();
      for (const { close } of [user, account, cluster]) close();
      await plane.stop();
    },
  };
}

/** Checks whether the controller manager has aggregated Sluice's roles into the built-in `edit` role. */
async function mayCreateApps({ client }: Account): Promise<true | string> {
  const resourceAttributes = { group: 'sluice.dev', resource: 'appdeployments', verb: 'create', namespace: 'default' };
  const review = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: { resourceAttributes },
  };
  const { status } = (await client.raw('POST', '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews', review)) as {
    status: { allowed: boolean };
  };
  return status.allowed || 'the user cannot create AppDeployments yet';
}

/** Starts `operator/main.ts` as a process and resolves when its caches have synced. */
async function startOperator({ kubeconfig }: Account, catalog: string): Promise<Program> {
  const [port = 0] = await freePorts(1);
  return startProgram({
    name: 'operator',
    command: [
      process.execPath,
      join(root, 'operator/main.ts'),
      '--catalog',
      catalog,
      '--metrics-port',
      `${port}`,
      '--namespace',
      'sluice-system',
      '--log-level',
      'fatal',
    ],
    env: { KUBECONFIG: kubeconfig },
    targets: [],
    limitMB: 512,
    probes: [`http://127.0.0.1:${port}/readyz`],
  });
}

/** Waits until `is` returns true. On timeout, rejects with the last message that it returned. */
export async function until(what: string, is: () => Promise<true | string>): Promise<void> {
  await eventually(what, { limitMs: START_MS, everyMs: 200 }, async () => {
    const seen = await is();
    if (seen === true) return true;
    throw new Error(seen);
  });
}
