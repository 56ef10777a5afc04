import { ClusterError } from '../cluster/errors.ts';
import { clusterPreflight, type Mode, modes } from '../cluster/preflight.ts';
import { requireNone } from '../cluster/requirements.ts';

/** Estimated minutes of a first run on two cores. */
const FIRST_RUN_MINUTES: Readonly<Record<Mode, number>> = { docker: 7, prebuilt: 7, source: 22 };

/** Reports the mode and the expected duration of the demo. Rejects with a list of all missing prerequisites. */
export async function preflight(report: (line: string) => void): Promise<void> {
  const { mode, isFirstRun, problems } = await clusterPreflight('single', report);
  requireDemoHost(problems);
  const minutes = isFirstRun ? `about ${FIRST_RUN_MINUTES[mode]} minutes for this first run` : '2 to 3 minutes';
  report(`Mode: ${modes[mode]}. On two cores, the results take ${minutes}.`);
}

/** Throws an error that lists all `problems`, if there are any, and offers the command that needs no cluster. */
export function requireDemoHost(problems: readonly ClusterError[]): void {
  try {
    requireNone(problems);
  } catch (error) {
    const { code, message } = error as ClusterError;
    throw new ClusterError(
      code,
      `${message}\nTo try the order book and the counter without a cluster, run \`npm start\`.`,
    );
  }
}
