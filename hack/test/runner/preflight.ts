import { ClusterError } from '../../local/cluster/errors.ts';
import { clusterPreflight, type Mode, modes } from '../../local/cluster/preflight.ts';
import { goProblems, requireNone } from '../../local/cluster/requirements.ts';
import { testHostProblems, thisTestHost } from '../servers/prerequisites.ts';
import { tier } from '../tier.ts';
import type { Stage } from './stages.ts';

/** Minutes that `make test` takes on two cores, and that empty caches add, estimated from docs/performance/tests.md. */
const MINUTES = 23;
const BUILD_MINUTES: Readonly<Record<Mode, number>> = { docker: 15, prebuilt: 20, source: 32 };

/**
 * Reports the mode of the cluster if one of the stages needs it, and the expected duration if `isMakeTest` is set.
 * Rejects with a list of all prerequisites that the stages lack.
 */
export async function preflight(
  stages: readonly Stage[],
  isMakeTest: boolean,
  report: (line: string) => void,
): Promise<void> {
  const needs = new Set(stages.flatMap(({ needs }) => needs ?? []));
  const problems = [
    ...(needs.size > 0 ? await goProblems() : []),
    ...(needs.has('servers') ? testHostProblems(thisTestHost()) : []),
  ];
  if (needs.has('cluster')) {
    const cluster = await clusterPreflight(report);
    const duration = ` On two cores, the tests take about ${MINUTES} minutes, and up to ${BUILD_MINUTES[cluster.mode]} more while the caches are empty.`;
    report(`Mode: ${modes[cluster.mode]}.${isMakeTest ? duration : ''}`);
    problems.push(...cluster.problems);
    if (cluster.mode === 'source' && tier === 'long' && stages.some(({ name }) => name === 'e2e')) {
      const message =
        'without a registry, the Gateway tests download Traefik from conda-forge: put micromamba on the PATH (https://mamba.readthedocs.io), or leave out the e2e stage with STAGES';
      problems.push(new ClusterError('SLUICE_TOOL_MISSING', message));
    }
  }
  requireNone(problems);
}
