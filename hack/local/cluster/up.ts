import type { Screen } from '../../../cli/screen/screen.ts';
import { systemClock } from '../../../operator/runtime/clock.ts';
import { clusterStep, type Shapes } from './cluster.ts';
import { attempt } from './command.ts';
import { dockerInfo } from './docker-info.ts';
import { type ClusterEnv, CONTEXT } from './environment.ts';
import { accessFor, findPath } from './find-path.ts';
import { nodeBaseImage } from './from-source/base-images.ts';
import { enginePackagesStep, engineStep, runningEngineStep } from './from-source/engine.ts';
import { goPrograms, goStep } from './from-source/go-programs.ts';
import { ensureGo, hostArchitecture } from './from-source/go-toolchain.ts';
import { kubernetesStep } from './from-source/kubernetes.ts';
import { builtNodeImage, nodeImagePrograms, nodeImageStep } from './from-source/node-image.ts';
import { nodeRootfsStep } from './from-source/node-rootfs.ts';
import { programStep } from './from-source/programs.ts';
import { type ClusterRelease, clusterRelease } from './kubernetes-release.ts';
import { type Layout, layout } from './layout.ts';
import { takeLock } from './lock.ts';
import { kubectlStep, publishedImages, pullStep } from './published-images.ts';
import { machineProblems, requireNone, thisMachine } from './requirements.ts';
import { type Path, readState, type State, writeState } from './state.ts';
import { runSteps, type Step, stepsToDo } from './steps.ts';

const LOCK_WAIT_MS = 30 * 60_000;

export interface UpOptions {
  /** Default: only the full cluster. A cluster of a shape that is not listed is replaced, unless it holds user data. */
  readonly shapes?: Shapes;
  /** Called as soon as images can be built, which in a first run is long before the cluster is ready. */
  readonly onEngineReady?: () => void;
  readonly signal?: AbortSignal;
}

/**
 * Creates or repairs the cluster without its add-ons, and does nothing if it is healthy. Rejects with a ClusterError whose
 * message states what is missing.
 */
export async function up(screen: Screen, options: UpOptions = {}): Promise<void> {
  const { shapes = ['full'], onEngineReady, signal = new AbortController().signal } = options;
  const paths = layout();
  const lock = { path: paths.lock, doing: 'starting the cluster', waitMs: LOCK_WAIT_MS, report: screen.line };
  const release = await takeLock(systemClock, lock);
  try {
    const known = await readState(paths);
    const path = await findPath(known, paths, screen.line);
    const plan = await planFor(path, paths, shapes);
    const todo = await stepsToDo(plan.steps, paths.stamps);
    await ensureGo(screen.line);
    if (todo.length > 0 || known === undefined) {
      const machine = await thisMachine(paths, accessFor(path, paths).env);
      requireNone(machineProblems(path, machine, paths, { shape: shapes[0], again: known !== undefined }));
      const steps = [...plan.steps, stateStep(paths, plan, onEngineReady)];
      await runSteps(steps, { stamps: paths.stamps, logs: paths.logs, screen, signal });
    }
    screen.line(`the cluster is up: context ${CONTEXT}`);
  } finally {
    await release();
  }
}

interface Plan {
  readonly steps: readonly Step[];
  readonly state: State;
}

/**
 * The step that saves the state, which image builds read. It waits for kind, so that those builds find Go's standard
 * library compiled.
 */
function stateStep(paths: Layout, { steps, state }: Plan, onSaved?: () => void): Step {
  const after = steps.map(({ name }) => name).filter((name) => name === 'node-base' || name === 'kind');
  const run = (): Promise<void> => writeState(paths, state).then(onSaved);
  return {
    name: 'state',
    version: '',
    inputs: [],
    after,
    outputs: [],
    present: async () => false,
    lane: 'compile',
    run,
  };
}

async function planFor(path: Path, paths: Layout, shapes: Shapes): Promise<Plan> {
  const access = accessFor(path, paths);
  const plan = path.images === 'built' ? builtPlan : pulledPlan;
  return plan(path, paths, clusterRelease(process.env, path.images), access, shapes);
}

function builtPlan(path: Path, paths: Layout, release: ClusterRelease, access: ClusterEnv, shapes: Shapes): Plan {
  // Under a strict umask, the files that are assembled for the node image could not be read by its pods.
  process.umask(0o022);
  const { env } = access;
  const node = nodeBaseImage(paths, env);
  const nodeImage = builtNodeImage(release);
  const steps = [
    enginePackagesStep(paths),
    path.engine === 'private' ? engineStep(paths, env) : runningEngineStep(env),
    kubernetesStep(paths, release),
    ...[goPrograms.kind, ...nodeImagePrograms].map((program) => programStep(program, paths.bin)),
    node.step,
    nodeRootfsStep(paths),
    nodeImageStep(paths, release, env),
    clusterStep(paths, access, nodeImage, shapes, ['node-image', 'kind']),
  ];
  return { steps, state: { path, baseImage: node.ref, nodeImage } };
}

async function pulledPlan(
  path: Path,
  paths: Layout,
  release: ClusterRelease,
  access: ClusterEnv,
  shapes: Shapes,
): Promise<Plan> {
  const { env } = access;
  const { nodeImage } = release;
  const kind = (await hasPinnedKind(env)) ? [] : [goStep(goPrograms.kind, paths.bin)];
  const { architecture } = await dockerInfo(env);
  const steps = [
    pullStep('node-image', nodeImage, env),
    pullStep('node-base', publishedImages.base, env),
    kubectlStep(paths, release, env, process.platform === 'linux' && architecture === hostArchitecture),
    ...kind,
    clusterStep(paths, access, nodeImage, shapes, ['node-image', 'kubectl', ...kind.map(({ name }) => name)]),
  ];
  return { steps, state: { path, baseImage: publishedImages.base, nodeImage } };
}

/** Returns true if the pinned version of kind is on the PATH. A binary built by an earlier run counts. */
async function hasPinnedKind(env: NodeJS.ProcessEnv): Promise<boolean> {
  const result = await attempt('kind', ['version'], { env }).catch(() => undefined);
  return result?.stdout.startsWith(`kind v${goPrograms.kind.version} `) === true;
}
