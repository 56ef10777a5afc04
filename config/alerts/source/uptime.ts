import { probeMetrics, uptimeJob } from '../../grafana/source/probe-metrics.ts';
import type { Alert, RecordingRule, Runbook } from './alert.ts';
import { ERROR_BUDGET } from './error-budget.ts';
import { RESOURCE, select } from './expressions.ts';
import { LAST_SERVING } from './outages.ts';
import { applyManifest, status, undoRollout } from './steps.ts';

/** 1 while any probe of an application fails. Absent while the application is starting or stopped on purpose. */
const FAILING = 'sluice:probe_failing:bool';
const STEP_SECONDS = 15;

export const uptimeRecords: readonly RecordingRule[] = [
  {
    record: FAILING,
    expr: `1 - min by (${RESOURCE}) (${select(probeMetrics.success, uptimeJob)})\nunless on (${RESOURCE}) ${LAST_SERVING}{kind="AppDeployment"} == 0`,
  },
];

/** Divides by the whole window and not by its samples, so that one failure of a new probe does not page. */
function burnsFasterThan(factor: number, longMinutes: number, shortMinutes: number): string {
  const burns = (minutes: number): string =>
    `sum_over_time(${FAILING}[${minutes}m:${STEP_SECONDS}s]) / ${(minutes * 60) / STEP_SECONDS} > ${factor} * ${ERROR_BUDGET}`;
  return `${burns(longMinutes)}\nand ${burns(shortMinutes)}`;
}

const steps: Omit<Runbook, 'symptom'> = {
  diagnosis: [
    status,
    {
      id: 'probe',
      text: 'If the pods are ready, [read the log of the probe](monitoring.md#uptime-probes). It shows whether DNS, the connection, TLS or the response failed',
    },
  ],
  remedy: [
    {
      id: 'route',
      text: 'If the DNS record, the certificate, the Ingress controller or the Gateway is at fault, repair it',
    },
    applyManifest,
    undoRollout,
  ],
};

export const uptimeAlerts: readonly Alert[] = [
  {
    name: 'SluiceUptimeFastBurn',
    priority: 'P1',
    subject: 'AppDeployment',
    summary: 'An application is unreachable at its public URL.',
    expr: burnsFasterThan(14.4, 60, 5),
    // Lets SluiceAppDown fire first and inhibit this alert, if the pods are the cause.
    for: '1m',
    runbook: {
      symptom: 'Failed uptime probes exceed 14.4 times the error budget over both 1 hour and 5 minutes.',
      ...steps,
    },
  },
  {
    name: 'SluiceUptimeSlowBurn',
    priority: 'P2',
    subject: 'AppDeployment',
    summary: 'Failed uptime probes would use up a 30-day error budget in five days.',
    expr: burnsFasterThan(6, 360, 30),
    for: '15m',
    runbook: {
      symptom: 'Failed uptime probes exceed 6 times the error budget over both 6 hours and 30 minutes.',
      ...steps,
    },
  },
  {
    name: 'SluiceUptimeProbeDown',
    priority: 'P2',
    subject: 'AppDeployment',
    summary: 'The uptime of an application is not being measured.',
    expr: `min by (${RESOURCE}) (${select(probeMetrics.up, uptimeJob)}) == 0`,
    for: '10m',
    runbook: {
      symptom: 'Prometheus cannot scrape the blackbox exporter, so a broken route would raise no alert.',
      diagnosis: [status, { id: 'target', text: 'Read the error of the probe on the Targets page of Prometheus' }],
      remedy: [
        {
          id: 'exporter',
          text: 'Start the exporter, or correct its address in the [probe](monitoring.md#uptime-probes). The status 400 means that the exporter lacks the module',
        },
      ],
    },
  },
];
