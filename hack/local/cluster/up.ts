import { systemClock } from '../../../operator/runtime/clock.ts';
import { clusterStep } from './cluster.ts';
import { attempt } from './command.ts';
import { type ClusterEnv, CONTEXT } from './environment.ts';
import { accessFor, findPath } from './find-path.ts';
import { nodeBaseImage } from './from-source/base-images.ts';
import { enginePackagesStep, engineStep, runningEngineStep } from './from-source/engine.ts';
import { goPrograms, goStep } from './from-source/go-programs.ts';
import { kubernetesStep } from './from-source/kubernetes.ts';
import { builtNodeImage, nodeImagePrograms, nodeImageStep } from './from-source/node-image.ts';
import { nodeRootfsStep } from './from-source/node-rootfs.ts';
import { programStep } from './from-source/programs.ts';
import { warmCacheStep } from './from-source/warm-cache.ts';
import { type ClusterRelease, clusterRelease } from './kubernetes-release.ts';
import { type Layout, layout } from './layout.ts';
import { takeLock } from './lock.ts';
import { createProgress, duration, lineOutput, type Output } from './progress.ts';
import { kubectlStep, publishedImages, pullStep } from './published-images.ts';
import { goProblems, machineProblems, requireNone, thisMachine } from './requirements.ts';
import { type Path, readState, type State, writeState } from './state.ts';
import { runSteps, type Step, stepsToDo } from './steps.ts';

const LOCK_WAIT_MS = 30 * 60_000;

/**
 * Creates or repairs the cluster without its add-ons, and does nothing if it is healthy. `report` receives one line per step. Rejects with
 * a ClusterError whose message states what is missing.
 */
export async function up(report: (line: string) => void): Promise<void> {
  await bringUp(lineOutput(report), new AbortController().signal);
}

export async function bringUp(output: Output, signal: AbortSignal): Promise<void> {
  const paths = layout();
  const progress = createProgress(systemClock, output);
  const begun = systemClock.monotonic();
  const release = await takeLock(systemClock, {
    path: paths.lock,
    doing: 'starting the cluster',
    waitMs: LOCK_WAIT_MS,
    report: progress.line,
  });
  try {
    const known = await readState(paths);
    const path = await findPath(known, paths, progress.line);
    const plan = await planFor(path, paths);
    const todo = await stepsToDo(plan.steps, paths.stamps);
    if (todo.length > 0 || known === undefined) {
      requireNone([
        ...machineProblems(path, await thisMachine(paths), paths, known !== undefined),
        ...(todo.some(({ lane }) => lane === 'compile') ? await goProblems() : []),
      ]);
      await runSteps(systemClock, plan.steps, { stamps: paths.stamps, logs: paths.logs, progress, signal });
      await writeState(paths, plan.state);
    }
    const seconds = (systemClock.monotonic() - begun) / 1000;
    progress.line(`the cluster is up: context ${CONTEXT} (${duration(seconds)})`);
  } finally {
    progress.end();
    await release();
  }
}

interface Plan {
  readonly steps: readonly Step[];
  /** The state to save when all steps have completed. */
  readonly state: State;
}

async function planFor(path: Path, paths: Layout): Promise<Plan> {
  const access = accessFor(path, paths);
  const plan = path.images === 'built' ? builtPlan : pulledPlan;
  return plan(path, paths, clusterRelease(process.env, path.images), access);
}

function builtPlan(path: Path, paths: Layout, release: ClusterRelease, access: ClusterEnv): Plan {
  const { env } = access;
  const node = nodeBaseImage(paths, env);
  const nodeImage = builtNodeImage(release);
  const steps = [
    enginePackagesStep(paths),
    path.engine === 'private' ? engineStep(paths, env) : runningEngineStep(env),
    kubernetesStep(paths, release),
    ...[goPrograms.kind, ...nodeImagePrograms].map((program) => programStep(program, paths.bin)),
    warmCacheStep(nodeImagePrograms.map(({ name }) => name)),
    nodeRootfsStep(paths),
    node.step,
    nodeImageStep(paths, release, env),
    clusterStep(paths, access, nodeImage, ['node-image', 'kind']),
  ];
  return { steps, state: { path, baseImage: node.ref, nodeImage } };
}

async function pulledPlan(path: Path, paths: Layout, release: ClusterRelease, access: ClusterEnv): Promise<Plan> {
  const { env } = access;
  const { nodeImage } = release;
  const kind = (await hasPinnedKind(env)) ? [] : [goStep(goPrograms.kind, paths.bin)];
  const steps = [
    pullStep('node-image', nodeImage, env),
    pullStep('node-base', publishedImages.base, env),
    kubectlStep(paths, release, env),
    ...kind,
    clusterStep(paths, access, nodeImage, ['node-image', 'kubectl', ...kind.map(({ name }) => name)]),
  ];
  return { steps, state: { path, baseImage: publishedImages.base, nodeImage } };
}

/** Returns true if the pinned version of kind is on the PATH. A binary built by an earlier run counts. */
async function hasPinnedKind(env: NodeJS.ProcessEnv): Promise<boolean> {
  const result = await attempt('kind', ['version'], { env }).catch(() => undefined);
  return result?.stdout.startsWith(`kind v${goPrograms.kind.version} `) === true;
}
