/**
 * What every suite here starts from: the kind cluster is up, the operator of this checkout runs in it, and each test has
 * a namespace of its own that enforces Pod Security `restricted`.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { connectKubeconfig, eventually, type KubeClient } from '@sluice/runtime';
import { inject, type ProvidedContext } from 'vitest';
import { clusterEnv } from '../hack/cluster/env.ts';
import { killContainer as kill } from '../hack/deploy/containers.ts';
import { type Kubectl, kubectlFor } from '../hack/deploy/kubectl.ts';
import { byTier } from '../hack/test/tier.ts';

export interface Cluster {
  readonly client: KubeClient;
  readonly kubectl: Kubectl;
  /** Images of this checkout, loaded into the nodes. */
  readonly images: ProvidedContext['images'];
}

let connected: Promise<Cluster> | undefined;

/** Call it in `beforeAll`. The cluster and the operator are there already: see vitest-global-setup.ts. */
export function useCluster(): Promise<Cluster> {
  connected ??= connect();
  return connected;
}

async function connect(): Promise<Cluster> {
  const { kubeconfig, context } = await clusterEnv();
  return {
    client: (await connectKubeconfig({ path: kubeconfig, context })).client,
    kubectl: kubectlFor(),
    images: inject('images'),
  };
}

/**
 * Runs `body` in a new namespace that rejects pods which are not `restricted`, and deletes it afterwards. When `body`
 * fails, the state of the namespace goes to standard error first.
 */
export async function withNamespace(cluster: Cluster, body: (namespace: string) => Promise<void>): Promise<void> {
  const { kubectl } = cluster;
  const namespace = `e2e-${randomBytes(4).toString('hex')}`;
  await kubectl('create', 'namespace', namespace);
  await kubectl('label', 'namespace', namespace, 'pod-security.kubernetes.io/enforce=restricted');
  try {
    await body(namespace);
  } catch (error) {
    console.error(await describeNamespace(kubectl, namespace));
    // Its node ports are the next test's too.
    await kubectl('delete', 'services', '--all', '-n', namespace).catch(() => undefined);
    await kubectl('delete', 'namespace', namespace, '--wait=false').catch(() => undefined);
    throw error;
  }
  // Resources first: the namespace controller, once it has deleted a pod, waits for half of its grace period.
  await kubectl('delete', 'appd,seqc,ob', '--all', '-n', namespace, '--timeout=120s');
  // The next test may need the node ports. Only the long tier also checks that the namespace finishes terminating.
  await kubectl('delete', 'services', '--all', '-n', namespace);
  await kubectl('delete', 'namespace', namespace, byTier({ short: '--wait=false', long: '--timeout=120s' }));
}

/** Pods, resources, events and the last lines of every container, for a failed test. */
export async function describeNamespace(kubectl: Kubectl, namespace: string): Promise<string> {
  const say = (...args: string[]): Promise<string> => kubectl(...args).catch((error: Error) => error.message);
  const inNamespace = ['-n', namespace];
  const names = await say('get', 'pods', ...inNamespace, '-o', 'name');
  const pods = names.split('\n').filter((name) => name.startsWith('pod/'));
  const parts = [
    await say('get', 'appd,seqc,ob,pods', '-o', 'wide', ...inNamespace),
    await say('get', 'appd,seqc,ob', '-o', 'yaml', ...inNamespace),
    await say('get', 'events', '--sort-by=.lastTimestamp', ...inNamespace),
  ];
  for (const pod of pods)
    parts.push(`${pod}:\n${await say('logs', pod, '--all-containers', '--tail=30', ...inNamespace)}`);
  parts.push(
    `operator:\n${await say('logs', '-n', 'sluice-system', '-l', 'app.kubernetes.io/name=sluice-operator', '--tail=60')}`,
  );
  return parts.join('\n');
}

/** Like `waitFor`, for a condition that starts kubectl: frequent starts would take the CPU from the cluster under test. */
export function waitForKubectl<T>(what: string, read: () => Promise<T | undefined | false>): Promise<T> {
  return waitFor(what, read, undefined, 2_000);
}

/** `eventually` with the patience that a busy cluster needs. */
export function waitFor<T>(
  what: string,
  read: () => Promise<T | undefined | false>,
  limitMs = 120_000,
  everyMs = 250,
): Promise<T> {
  return eventually(what, { limitMs, everyMs }, read);
}

/** The condition of this type as the resource has it, if its controller has seen the newest spec. */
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

/** kill -9 of a container, by default the first one of the pod. */
export function killContainer({ client }: Cluster, namespace: string, name: string, container?: string): Promise<void> {
  return kill(client, { namespace, name }, container);
}

export interface Forwarded {
  /** `http://127.0.0.1:<free port>` */
  readonly url: string;
  stop(): void;
}

/** A tunnel to a port of a pod or Service (`svc/spot`), open until `stop`. Breaks when its pod goes. */
export async function portForward(namespace: string, target: string, port: number): Promise<Forwarded> {
  const { env } = await clusterEnv();
  const args = ['--context', 'kind-sluice', '-n', namespace, 'port-forward', target, `:${port}`];
  const child = spawn('kubectl', args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  const localPort = await forwardedPort(child);
  return { url: `http://127.0.0.1:${localPort}`, stop: () => child.kill() };
}

function forwardedPort(child: ChildProcess): Promise<string> {
  return new Promise((settle, reject) => {
    let said = '';
    child.stderr?.on('data', (chunk) => {
      said += chunk;
    });
    child.stdout?.on('data', (chunk) => {
      const [, port] = /127\.0\.0\.1:(\d+)/.exec(String(chunk)) ?? [];
      if (port !== undefined) settle(port);
    });
    child.once('exit', () => reject(new Error(`kubectl port-forward ended: ${said.trim()}`)));
  });
}
