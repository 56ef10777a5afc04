/**
 * Shared setup of the end-to-end suites: the kind cluster is running the operator built from this checkout, and each
 * test has its own namespace that enforces the `restricted` Pod Security Standard.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { connectKubeconfig, eventually, type KubeClient, ServiceAccount } from '@sluice/runtime';
import { inject, type ProvidedContext } from 'vitest';
import { CONTEXT, clusterEnv } from '../hack/local/cluster/env.ts';
import { killContainer as kill } from '../hack/local/deploy/containers.ts';
import { type Kubectl, kubectlFor } from '../hack/local/deploy/kubectl.ts';
import { byTier } from '../hack/test/tier.ts';

export interface Cluster {
  readonly client: KubeClient;
  readonly kubectl: Kubectl;
  /** The container images that were built from this checkout and loaded into the cluster's nodes. */
  readonly images: ProvidedContext['images'];
}

let connected: Promise<Cluster> | undefined;

/** Connects to the cluster. Call it in `beforeAll`. The cluster and operator are set up by vitest-global-setup.ts. */
export function useCluster(): Promise<Cluster> {
  connected ??= connect();
  return connected;
}

async function connect(): Promise<Cluster> {
  return {
    client: (await connectKubeconfig({ context: CONTEXT })).client,
    kubectl: kubectlFor(),
    images: inject('images'),
  };
}

/**
 * Runs `body` in a new namespace that enforces the `restricted` Pod Security Standard, and deletes the namespace
 * afterward. If `body` fails, the state of the namespace is first written to standard error.
 */
export async function withNamespace(cluster: Cluster, body: (namespace: string) => Promise<void>): Promise<void> {
  const { kubectl } = cluster;
  const namespace = `e2e-${randomBytes(4).toString('hex')}`;
  await kubectl('create', 'namespace', namespace);
  await kubectl('label', 'namespace', namespace, 'pod-security.kubernetes.io/enforce=restricted');
  try {
    // Pods are rejected until the namespace has its default ServiceAccount.
    await waitFor('the default ServiceAccount', () =>
      cluster.client.get(ServiceAccount, { namespace, name: 'default' }),
    );
    await body(namespace);
  } catch (error) {
    console.error(await describeNamespace(kubectl, namespace));
    // Free the node ports for the next test.
    await kubectl('delete', 'services', '--all', '-n', namespace).catch(() => undefined);
    await kubectl('delete', 'namespace', namespace, '--wait=false').catch(() => undefined);
    throw error;
  }
  // Delete the custom resources before the namespace. If the namespace controller has to delete a pod, it then waits
  // for half of the pod's grace period.
  await kubectl('delete', 'appd,seqc,ob', '--all', '-n', namespace, '--timeout=120s');
  // Delete the Services, because the next test may need their node ports. Only the long test tier also waits for the
  // namespace to finish terminating.
  await kubectl('delete', 'services', '--all', '-n', namespace);
  await kubectl('delete', 'namespace', namespace, byTier({ short: '--wait=false', long: '--timeout=120s' }));
}

/** Returns diagnostics for a failed test: pods, custom resources, events and the last log lines of every container. */
export async function describeNamespace(kubectl: Kubectl, namespace: string): Promise<string> {
  const outputOf = (...args: string[]): Promise<string> => kubectl(...args).catch((error: Error) => error.message);
  const inNamespace = ['-n', namespace];
  const names = await outputOf('get', 'pods', ...inNamespace, '-o', 'name');
  const pods = names.split('\n').filter((name) => name.startsWith('pod/'));
  const parts = [
    await outputOf('get', 'appd,seqc,ob,pods', '-o', 'wide', ...inNamespace),
    await outputOf('get', 'appd,seqc,ob', '-o', 'yaml', ...inNamespace),
    await outputOf('get', 'events', '--sort-by=.lastTimestamp', ...inNamespace),
  ];
  for (const pod of pods)
    parts.push(`${pod}:\n${await outputOf('logs', pod, '--all-containers', '--tail=30', ...inNamespace)}`);
  parts.push(
    `operator:\n${await outputOf('logs', '-n', 'sluice-system', '-l', 'app.kubernetes.io/name=sluice-operator', '--tail=60')}`,
  );
  return parts.join('\n');
}

/**
 * Like `waitFor`, but polls less often. Use it for a condition that runs kubectl, because frequent runs would take CPU
 * time from the cluster under test.
 */
export function waitForKubectl<T>(what: string, read: () => Promise<T | undefined | false>): Promise<T> {
  return waitFor(what, read, undefined, 2_000);
}

/** Calls `eventually` with a default timeout that is long enough for a busy cluster. */
export function waitFor<T>(
  what: string,
  read: () => Promise<T | undefined | false>,
  limitMs = 240_000,
  everyMs = 250,
): Promise<T> {
  return eventually(what, { limitMs, everyMs }, read);
}

/** Returns the condition of the given type, or undefined if it does not reflect the latest generation. */
export function conditionOf(
  object: { metadata: { generation?: number }; status?: { conditions?: readonly Condition[] } } | undefined,
  type: string,
): Condition | undefined {
  const condition = object?.status?.conditions?.find((one) => one.type === type);
  return condition?.observedGeneration === object?.metadata.generation ? condition : undefined;
}

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason: string;
  readonly message: string;
  readonly observedGeneration?: number;
}

/** Sends SIGKILL to a container, by default the pod's first. */
export function killContainer({ client }: Cluster, namespace: string, name: string, container?: string): Promise<void> {
  return kill(client, { namespace, name }, container);
}

export interface Forwarded {
  /** The local URL of the port forward, `http://127.0.0.1:<free port>`. */
  readonly url: string;
  stop(): void;
}

/** Forwards a local port to a pod or Service (`svc/spot`) until `stop` is called or the pod terminates. */
export async function portForward(namespace: string, target: string, port: number): Promise<Forwarded> {
  const { env } = await clusterEnv();
  const args = ['--context', 'kind-sluice', '-n', namespace, 'port-forward', target, `:${port}`];
  const child = spawn('kubectl', args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  const localPort = await forwardedPort(child);
  return { url: `http://127.0.0.1:${localPort}`, stop: () => child.kill() };
}

function forwardedPort(child: ChildProcess): Promise<string> {
  return new Promise((settle, reject) => {
    let report = '';
    child.stderr?.on('data', (chunk) => {
      report += chunk;
    });
    child.stdout?.on('data', (chunk) => {
      const [, port] = /127\.0\.0\.1:(\d+)/.exec(String(chunk)) ?? [];
      if (port !== undefined) settle(port);
    });
    child.once('exit', () => reject(new Error(`kubectl port-forward ended: ${report.trim()}`)));
  });
}
