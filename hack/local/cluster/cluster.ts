import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { systemClock, until } from '../../../operator/runtime/clock.ts';
import { attempt, run } from './command.ts';
import { CLUSTER_NAME, type ClusterEnv, CONTEXT } from './environment.ts';
import { ClusterError } from './errors.ts';
import { writeWhole } from './files.ts';
import { hasInotifyLimits, raiseInotifyLimits } from './inotify.ts';
import { createKindCluster, deleteKindCluster, waitForSystemPods } from './kind.ts';
import { hostPorts, kindConfig, nodeNames, type Shape } from './kind-config.ts';
import type { Layout } from './layout.ts';
import { checkPortsFree } from './ports.ts';
import type { Step, StepContext } from './steps.ts';

/** The CPU weight of the control plane node: four times the default, which the worker nodes keep. */
const CONTROL_PLANE_CPU_SHARES = 4_096;

/** The shapes that a command can use, in order of preference. */
export type Shapes = readonly [Shape, ...Shape[]];

interface Node {
  readonly name: string;
  /** The container ID. */
  readonly id: string;
  /** The container's image. This is an image ID if the tag has since moved to another image. */
  readonly image: string;
  readonly running: boolean;
}

/** The observed state of the cluster. */
export interface Observed {
  readonly nodes: readonly Node[];
  /**
   * Whether the node containers come from a cluster creation that ran to completion, rather than an interrupted one.
   */
  readonly finished: boolean;
  /** Whether the cluster was created from a configuration other than the current one. */
  readonly outdated: boolean;
  /** Names of the nodes that the API server reports as ready. Undefined if the API server is unreachable. */
  readonly ready: ReadonlySet<string> | undefined;
}

/**
 * The next action. `start` starts the stopped containers. `wait` means that all containers are running but not yet
 * ready.
 */
type Action = 'none' | 'create' | 'replace' | 'start' | 'wait';

/** Returns the action that moves the observed state toward a cluster with the `wanted` nodes. */
function nextAction({ nodes, finished, outdated, ready }: Observed, wanted: readonly string[]): Action {
  if (nodes.length === 0) return 'create';
  if (outdated) return 'replace';
  const names = new Set(nodes.map(({ name }) => name));
  if (names.size !== wanted.length || !wanted.every((name) => names.has(name))) return 'replace';
  if (nodes.some(({ running }) => !running)) return finished ? 'start' : 'replace';
  if (ready !== undefined && wanted.every((name) => ready.has(name))) return 'none';
  return finished ? 'wait' : 'replace';
}

/** Returns the shape of the existing nodes if it is among the `acceptable` ones, and otherwise the first of those. */
function chooseShape({ nodes }: Pick<Observed, 'nodes'>, acceptable: Shapes): Shape {
  return acceptable.find((shape) => nodeNames(CLUSTER_NAME, shape).length === nodes.length) ?? acceptable[0];
}

const READY_LIMIT_MS = 150_000;

/** The step that creates or repairs the cluster. It is up to date while all nodes are ready. */
export function clusterStep(
  paths: Layout,
  access: ClusterEnv,
  nodeImage: string,
  shapes: Shapes,
  after: readonly string[],
): Step {
  return {
    name: 'cluster',
    version: '',
    inputs: [],
    after,
    outputs: [],
    present: async () => {
      const observed = await observe(paths, access);
      const shape = chooseShape(observed, shapes);
      const wanted = nodeNames(CLUSTER_NAME, shape);
      if (nextAction(observed, wanted) !== 'none') return false;
      return shape === 'single' || hasInotifyLimits(wanted[0] ?? '', access.env);
    },
    lane: 'fetch',
    run: (context) => bringUp(paths, access, nodeImage, shapes, context),
  };
}

async function bringUp(
  paths: Layout,
  access: ClusterEnv,
  nodeImage: string,
  shapes: Shapes,
  context: Parameters<Step['run']>[0],
): Promise<void> {
  const observed = await observe(paths, access);
  const shape = chooseShape(observed, shapes);
  const wanted = nodeNames(CLUSTER_NAME, shape);
  const { env } = access;
  const { log, signal } = context;
  if (shape === 'full') await raiseInotifyLimits(nodeImage, { env, log, signal }, context.report);
  let action = nextAction(observed, wanted);
  if (action === 'start' || action === 'wait') {
    // The user's kubeconfig may have changed since the cluster was created.
    await attempt('kind', ['export', 'kubeconfig', '--name', CLUSTER_NAME], { env, log, signal });
    const begun = new Date();
    if (action === 'start') await startNodes(wanted, access, context);
    const settled = async (): Promise<boolean> => nextAction(await observe(paths, access, begun), wanted) === 'none';
    action = (await until(systemClock, { limitMs: READY_LIMIT_MS, everyMs: 500 }, settled)) ? 'none' : 'replace';
  }
  if (action === 'replace') {
    context.report(`replacing the cluster and its data with a new one of the nodes ${wanted.join(', ')}`);
    await deleteKindCluster(CLUSTER_NAME, { env, log, signal });
    action = 'create';
  }
  if (action === 'create') await create(paths, access, nodeImage, shape, context);
  await waitForSystemPods(CLUSTER_NAME, { env, log, signal });
}

async function create(
  paths: Layout,
  access: ClusterEnv,
  nodeImage: string,
  shape: Shape,
  { log, signal }: StepContext,
): Promise<void> {
  checkPortsFree(hostPorts);
  const config = kindConfig(access.kubernetes, shape);
  await writeWhole(configFile(paths), config);
  await createKindCluster({ name: CLUSTER_NAME, nodeImage, config }, { env: access.env, log, signal });
  // Starting pods must not starve the API server. Some container engines cannot set CPU weights, which is harmless.
  const [controlPlane = ''] = nodeNames(CLUSTER_NAME);
  await attempt('docker', ['update', '--cpu-shares', String(CONTROL_PLANE_CPU_SHARES), controlPlane], {
    env: access.env,
    log,
    signal,
  });
  // A second replica on the same node would only take CPU requests from the workloads.
  const scale = ['--context', CONTEXT, '--namespace=kube-system', 'scale', 'deployment/coredns', '--replicas=1'];
  if (shape === 'single') await run('kubectl', scale, { env: access.env, log, signal });
  const { nodes } = await observe(paths, access);
  await writeWhole(finishedFile(paths), nodes.map(({ id }) => id).join('\n'));
}

/**
 * Starts the control plane and then the workers in order, so that each node is likely to get its previous IP address.
 */
async function startNodes(names: readonly string[], { env }: ClusterEnv, { log, signal }: StepContext): Promise<void> {
  for (const name of names) {
    const { code, stderr } = await attempt('docker', ['start', name], { env, log, signal });
    if (code === 0) continue;
    checkPortsFree(hostPorts);
    throw new ClusterError('SLUICE_CLUSTER_BROKEN', `cannot start the kind node ${name}: ${stderr.trim().slice(-300)}`);
  }
}

/**
 * Inspects the node containers and queries the API server. If `since` is set, a node counts as ready only if its
 * kubelet has renewed its Lease after that time, because a stopped node keeps its Ready condition for about 40 s.
 */
export async function observe(paths: Layout, { env, kubernetes }: ClusterEnv, since?: Date): Promise<Observed> {
  const format = '{{.Names}} {{.ID}} {{.Image}} {{.State}}';
  const filter = `label=io.x-k8s.kind.cluster=${CLUSTER_NAME}`;
  const list = await run('docker', ['ps', '--all', '--no-trunc', '--filter', filter, '--format', format], { env });
  const nodes = list
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => {
      const [name = '', id = '', image = '', state = ''] = line.split(' ');
      return { name, id, image, running: state === 'running' };
    });
  const ids = await readFile(finishedFile(paths), 'utf8').catch(() => '');
  const finished = nodes.length > 0 && nodes.every(({ id }) => ids.includes(id));
  const config = kindConfig(kubernetes, chooseShape({ nodes }, ['full', 'single']));
  const outdated = finished && (await readFile(configFile(paths), 'utf8').catch(() => '')) !== config;
  const ready = nodes.some(({ running }) => running) ? await readyNodes(env, since) : undefined;
  return { nodes, finished, outdated, ready };
}

async function readyNodes(env: NodeJS.ProcessEnv, since: Date | undefined): Promise<ReadonlySet<string> | undefined> {
  const statuses = await query(env, ['nodes'], '{.metadata.name} {.status.conditions[?(@.type=="Ready")].status}');
  const ready = statuses?.filter(([, status]) => status === 'True').map(([name = '']) => name);
  if (ready === undefined || since === undefined) return ready && new Set(ready);
  const leases = await query(env, ['leases', '--namespace=kube-node-lease'], '{.metadata.name} {.spec.renewTime}');
  const heard = leases?.filter(([, time = '']) => new Date(time) > since).map(([name = '']) => name);
  return heard && new Set(ready.filter((name) => heard.includes(name)));
}

/**
 * Runs `kubectl get` and returns the space-separated fields of `template` for each object. Returns undefined if the
 * request fails.
 */
async function query(
  env: NodeJS.ProcessEnv,
  what: readonly string[],
  template: string,
): Promise<string[][] | undefined> {
  const output = `jsonpath={range .items[*]}${template}{"\\n"}{end}`;
  const args = ['--context', CONTEXT, 'get', ...what, '--request-timeout=3s', '--output', output];
  const { code, stdout } = await attempt('kubectl', args, { env, timeoutMs: 5000 });
  if (code !== 0) return undefined;
  return stdout.split('\n').map((line) => line.split(' '));
}

/** Path of the kind configuration from which the cluster was last created. */
function configFile({ root }: Layout): string {
  return join(root, 'kind.yaml');
}

/** Path of the file that lists the container IDs of the last completed cluster creation. */
function finishedFile({ root }: Layout): string {
  return join(root, 'nodes');
}
