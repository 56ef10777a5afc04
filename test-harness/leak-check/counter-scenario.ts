import { runCounterLoad } from '../../workloads/sequence-counter/testing/load/run-counter-load.ts';
import { createReplicaSet } from '../../workloads/sequence-counter/testing/replicas.ts';
import { writeBundle } from './bundles.ts';
import { writePodCredentials } from './pod-credentials.ts';
import type { Scenario, ScenarioContext } from './scenario.ts';

const REQUESTS_PER_ROUND = 100;

/** Two replicas with Strict ordering and a Lease as their ledger, so that one forwards its requests to the other. */
export async function startCounterScenario({
  folder,
  probeEnv,
  kubeconfig,
  defer,
}: ScenarioContext): Promise<Scenario> {
  const credentials = await writePodCredentials(await kubeconfig(), folder);
  const program = await writeBundle(folder, 'test-harness/leak-check/counter-program.ts', [credentials.override]);
  const set = await createReplicaSet(await kubeconfig());
  defer(() => set.close());
  defer(() => set.reset());
  await set.createLedger();
  const options = {
    ordering: 'Strict',
    leaseDurationSeconds: 10,
    program,
    env: { ...probeEnv, ...credentials.env },
  } as const;
  const replicas = [await set.start(0, options), await set.start(1, options)];
  return {
    processes: replicas.map(({ pod, process: child }) => ({ name: pod, child, workers: [] })),
    work: async (rounds) => {
      await runCounterLoad({
        baseUrl: replicas.map(({ url }) => url),
        numbers: rounds * REQUESTS_PER_ROUND,
        clients: 8,
      });
    },
  };
}
