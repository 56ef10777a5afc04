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
import { fits, inUse, isReady, type Observed, repair } from './repair.ts';
import type { Step, StepContext } from './steps.ts';
import { findUserObjects } from './user-objects.ts';

/** The CPU weight of the control plane node: four times the default, which the worker nodes keep. */
export const CONTROL_PLANE_CPU_SHARES = 4_096;

/** The shapes that a command can use, in order of preference. */
export type Shapes = readonly [Shape, ...Shape[]];

/** Returns the shape of the existing nodes if it is among the `acceptable` ones, and otherwise the first of those. */
function chooseShape({ nodes }: Pick<Observed, 'nodes'>, acceptable: Shapes): Shape {
  return acceptable.find((shape) => nodeNames(CLUSTER_NAME, shape).length === nodes.length) ?? acceptable[0];
}

const READY_LIMIT_MS = 150_000;
/** The content of `finishedFile` while the cluster is being created. */
const CREATING = 'creating';

/** Returns why `up` would refuse to replace the running cluster with one of `shapes`. */
export async function replacementProblems(
  observed: Observed,
  { env }: ClusterEnv,
  shapes: Shapes,
): Promise<ClusterError[]> {
  if (observed.ready === undefined || fits(observed, nodeNames(CLUSTER_NAME, chooseShape(observed, shapes)))) return [];
  const objects = (await findUserObjects(env)) ?? [];
  return objects.length === 0 ? [] : [inUse(objects)];
}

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
      if (!fits(observed, wanted) || !isReady(observed)) return false;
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
  // The user's kubeconfig may have changed since the cluster was created.
  const exportKubeconfig = () =>
    attempt('kind', ['export', 'kubeconfig', '--name', CLUSTER_NAME], { env, log, signal });
  await repair(observed, wanted, {
    async startUntil(goal) {
      const begun = new Date();
      const stopped = observed.nodes.filter(({ running }) => !running).map(({ name }) => name);
      await startNodes(stopped.toSorted(), access, context);
      await exportKubeconfig();
      const isReached = async (): Promise<boolean> => goal(await observe(paths, access, begun));
      return until(systemClock, { limitMs: READY_LIMIT_MS, everyMs: 500 }, isReached);
    },
    findUserObjects: () => findUserObjects(env),
    async delete() {
      context.report(`replacing the cluster with a new one of the nodes ${wanted.join(', ')}`);
      await deleteKindCluster(CLUSTER_NAME, { env, log, signal });
    },
    create: () => create(paths, access, nodeImage, shape, context),
  });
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
  await writeWhole(finishedFile(paths), CREATING);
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
  const outdated = !finished || (await readFile(configFile(paths), 'utf8').catch(() => '')) !== config;
  const ready = nodes.some(({ running }) => running) ? await readyNodes(env, since) : undefined;
  return { nodes, interrupted: ids === CREATING, outdated, ready };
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
