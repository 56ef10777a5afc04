import { hasMicromamba } from '../../hack/local/cluster/from-source/conda.ts';
import { ensureGo } from '../../hack/local/cluster/from-source/go-toolchain.ts';
import { clusterPreflight, modes } from '../../hack/local/cluster/preflight.ts';
import { testHostProblems, thisTestHost } from '../servers/prerequisites.ts';
import type { Missing } from './selection.ts';
import type { Stage } from './stages.ts';

const MICROMAMBA_MISSING =
  'micromamba, which downloads programs from conda-forge, was not found: put it on the PATH (https://mamba.readthedocs.io)';

/**
 * Checks the prerequisites that `stages` need, and reports the mode of the cluster if it can be created. Downloads Go if
 * the host's is missing or too old.
 */
export async function findMissing(stages: readonly Stage[], report: (line: string) => void): Promise<Missing> {
  const needs = new Set(stages.flatMap(({ needs }) => needs ?? []));
  const messages = (problems: readonly Error[]): string[] => problems.map(({ message }) => message);
  const cluster = needs.has('cluster') ? await clusterPreflight('full', report) : undefined;
  if (cluster?.problems.length === 0) report(`Cluster mode: ${modes[cluster.mode]}.`);
  const micromamba = hasMicromamba() ? [] : [MICROMAMBA_MISSING];
  return {
    go: needs.has('go')
      ? await ensureGo(report).then(
          () => [],
          ({ message }: Error) => [message],
        )
      : [],
    servers: needs.has('servers') ? messages(testHostProblems(thisTestHost())) : [],
    cluster: messages(cluster?.problems ?? []),
    micromamba,
    traefik: cluster?.mode === 'docker' ? [] : micromamba,
  };
}
