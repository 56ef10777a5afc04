import { eventually, systemClock } from '@sluice/runtime';
import { type Labels, querySeries } from '../../../hack/local/deploy/prometheus-api.ts';
import { hasLabels } from '../../fixtures/alert-receiver.ts';
import { type DrillEnvironment, patience } from './drill-environment.ts';
import type { Fault } from './faults/fault.ts';
import { definitionsOf, RunbookSession } from './runbook.ts';
import type { FaultResult } from './verdict.ts';
import { labelsOf } from './workloads.ts';

/** Injects a fault, waits for its notification and follows its runbook. A failed stage is recorded, and the rest run. */
export async function runFault(drill: DrillEnvironment, fault: Fault): Promise<FaultResult> {
  const { alert } = definitionsOf(fault);
  const step = drill.screen.step(fault.name);
  const failures: string[] = [];
  async function stage<T>(name: string, work: () => Promise<T>): Promise<T | undefined> {
    step.update(name);
    return work().catch((error: Error) => void failures.push(`${name}: ${error.message}`));
  }

  const startMs = systemClock.monotonic();
  const incident = await stage('injection', () => fault.inject(drill, fault.workload));
  let seconds: number | undefined;
  if (incident !== undefined) {
    const isAboutCluster = alert.subject === 'Node' || alert.subject === 'Operator';
    const labels = { alertname: alert.name, ...(!isAboutCluster && labelsOf(fault.workload)), ...incident.labels };
    seconds = await stage('waiting for the alert', () => secondsUntilNotified(drill, fault, labels, startMs));
    const runbook = new RunbookSession(drill, fault, labels);
    const status = (await stage('status', () => statusWithCause(runbook, fault))) ?? '';
    await stage('diagnosis', () => runbook.diagnose());
    await stage('remedy', () => runbook.remedy(incident, status));
    await stage('recovery', async () => {
      await waitUntilResolved(labels);
      await drill.waitUntilReady(fault.workload);
      if (fault.cause.test(await runbook.status())) throw new Error('the status still reports the cause');
    });
  }
  const outcome = `${alert.priority} ${alert.name} ${seconds === undefined ? 'missed' : `after ${seconds} s`}`;
  if (failures.length === 0) step.done(outcome);
  else step.fail([outcome, ...failures].join('; '));
  return { name: fault.name, priority: alert.priority, seconds, failures };
}

/** An outage can page before its cause is known, such as before a new pod has found its volume empty. */
function statusWithCause(runbook: RunbookSession, { cause }: Fault): Promise<string> {
  return eventually(`the status matches ${cause}`, { limitMs: 120_000, everyMs: 15_000 }, async () => {
    const status = await runbook.status();
    return cause.test(status) ? status : undefined;
  });
}

async function secondsUntilNotified(
  drill: DrillEnvironment,
  fault: Fault,
  wanted: Labels,
  startMs: number,
): Promise<number> {
  const limitMs = patience.limitMs * (fault.schedule === 'early' ? 2 : 1);
  const first = await eventually(`a notification with ${JSON.stringify(wanted)}`, { limitMs }, () =>
    drill.fixtures.receiver.notifications.find(({ labels }) => hasLabels(labels, wanted)),
  );
  if (first.atMs < startMs) throw new Error('the alert fired before the fault');
  return Math.ceil((first.atMs - startMs) / 1_000);
}

/** Queries Prometheus, because Alertmanager reports a resolved alert only after its group interval. */
async function waitUntilResolved(wanted: Labels): Promise<void> {
  await eventually('the alert is resolved', patience, async () => {
    return !(await querySeries('ALERTS')).some((labels) => hasLabels(labels, wanted));
  });
}
