import { eventually, Pod, pause, systemClock } from '@sluice/runtime';
import type { Step } from '../../../cli/screen/screen.ts';
import { OPERATOR_NAMESPACE } from '../../../hack/local/deploy/operator.ts';
import { type Labels, querySeries } from '../../../hack/local/deploy/prometheus-api.ts';
import { rolledOut } from '../../../hack/local/deploy/rollout.ts';
import { hasLabels } from '../../fixtures/alert-receiver.ts';
import { SCRAPE_SECONDS } from '../../fixtures/monitoring.ts';
import { type DrillEnvironment, patience } from './drill-environment.ts';
import { argumentsOf, labelsOf, namespaces, type Workload } from './workloads.ts';

const OPERATOR = 'deployment/sluice-operator';
/** With more, starting pods starve the running ones on a two-core machine, and the outages are real. */
const CONCURRENT_ROLLS = 3;
/** Paging alerts about the drill's namespaces or the whole cluster. */
const PAGES = `priority=~"P0|P1", namespace=~"${namespaces.join('|')}|"`;
/** The time for one scrape and one evaluation of the outage rules. */
const SETTLING_MS = (SCRAPE_SECONDS + 10) * 1_000;

/**
 * Replaces the pods of the operator and then of `workloads` by rolling updates. Resolves to the paging alerts
 * that have fired since the drill began, including inhibited ones, except those about the `faulty` workloads.
 */
export async function pagesDuringUpgrades(
  drill: DrillEnvironment,
  { workloads, faulty }: Readonly<Record<'workloads' | 'faulty', readonly Workload[]>>,
  step: Step,
): Promise<Labels[]> {
  await drill.kubectl('rollout', 'restart', OPERATOR, '-n', OPERATOR_NAMESPACE);
  await rolledOut(drill.kubectl, OPERATOR_NAMESPACE, OPERATOR, step);
  const rollEach = async (waiting: Workload[]): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      step.update(`${next.namespace}/${next.name}`);
      await roll(drill, next);
    }
  };
  // The outage of a single replica lasts as long as its startup, so no other pod starts at the same time.
  await rollEach(workloads.filter(isDownDuringRestart));
  const others = workloads.filter((workload) => !isDownDuringRestart(workload));
  await Promise.all(Array.from({ length: CONCURRENT_ROLLS }, () => rollEach(others)));

  step.update('waiting for late alerts');
  await pause(systemClock, SETTLING_MS);
  const unexpected = async (query: string): Promise<Labels[]> =>
    (await querySeries(query)).filter((labels) => !faulty.some((one) => hasLabels(labels, labelsOf(one))));
  await eventually('no paging alert is pending', patience, async () => {
    return (await unexpected(`ALERTS{${PAGES}, alertstate="pending"}`)).length === 0;
  });
  return unexpected(`max_over_time(ALERTS{${PAGES}, alertstate="firing"}[1d])`);
}

function isDownDuringRestart({ kind, spec }: Workload): boolean {
  return kind !== 'AppDeployment' && 'replicas' in spec && spec.replicas === 1;
}

async function roll(drill: DrillEnvironment, workload: Workload): Promise<void> {
  const { kind, namespace, name } = workload;
  const labelSelector = `app.kubernetes.io/instance=${name}`;
  const podUids = async () =>
    (await drill.client.list(Pod, { namespace, labelSelector })).items.map(({ metadata }) => metadata.uid);
  const old = await podUids();
  const pod = { annotations: { 'example.com/release': '2' } };
  const spec =
    kind === 'AppDeployment' ? { version: '2.0.0' } : { pod, ...('backup' in workload.spec && { backup: { pod } }) };
  await drill.kubectl('patch', ...argumentsOf(workload), '--type=merge', '-p', JSON.stringify({ spec }));
  await eventually(`the pods of ${namespace}/${name} are replaced`, patience, async () => {
    const current = await podUids();
    return current.length > 0 && !current.some((uid) => old.includes(uid));
  });
  await drill.waitUntilReady(workload);
}
