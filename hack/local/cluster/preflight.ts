import { observe, replacementProblems } from './cluster.ts';
import type { ClusterError } from './errors.ts';
import { accessFor, findPath } from './find-path.ts';
import { hasMicromamba } from './from-source/conda.ts';
import { hostPorts, type Shape } from './kind-config.ts';
import { kubernetesRelease } from './kubernetes-release.ts';
import { layout } from './layout.ts';
import { portProblems } from './ports.ts';
import { canBuildCluster, machineProblems, thisMachine } from './requirements.ts';
import { readState } from './state.ts';

/** Where the cluster's programs come from. */
export const modes = {
  docker: 'Docker with published images',
  prebuilt: 'no registry; Kubernetes is downloaded from conda-forge',
  source:
    'no registry; Kubernetes is compiled, because micromamba is not on the PATH or conda-forge lacks this version',
} as const;
export type Mode = keyof typeof modes;

export interface ClusterPreflight {
  readonly mode: Mode;
  /** Whether the cluster has never been created from this cache, so that its programs and images are still missing. */
  readonly isFirstRun: boolean;
  readonly problems: readonly ClusterError[];
}

/** Finds out how `up` would create a cluster of `shape`, and what keeps it from doing so. Builds and starts nothing. */
export async function clusterPreflight(shape: Shape, report: (line: string) => void): Promise<ClusterPreflight> {
  const paths = layout();
  const known = await readState(paths);
  const path = await findPath(known, paths, report);
  const access = accessFor(path, paths);
  const machine = await thisMachine(paths, access.env);
  // The nodes of an existing cluster hold its ports.
  const observed = await observe(paths, access).catch(() => undefined);
  const built = hasMicromamba() && kubernetesRelease(process.env).isOnCondaForge ? 'prebuilt' : 'source';
  return {
    mode: path.images === 'built' && canBuildCluster(machine) ? built : 'docker',
    isFirstRun: known === undefined,
    problems: [
      ...machineProblems(path, machine, paths, { shape, again: known !== undefined }),
      ...(observed?.nodes.length
        ? await replacementProblems(observed, access, [shape, 'full'])
        : portProblems(hostPorts)),
    ],
  };
}
