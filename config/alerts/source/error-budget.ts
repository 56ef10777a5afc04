import { catalogKindNames } from '@sluice/api';
import { ERROR_RATE_RECORD as ERRORS, REQUEST_RATE_RECORD as REQUESTS } from '@sluice/contract';
import { serviceMetrics } from '../../../libraries/kit/metrics.ts';
import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import type { Alert, RecordingRule, Runbook } from './alert.ts';
import { acrossPods, copyLabel, ofPodsOf, RESOURCE, select, state } from './expressions.ts';
import { logs, status, undoRollout } from './steps.ts';

/** The fraction of HTTP requests that must not fail. The Helm chart replaces the expression of this record. */
const OBJECTIVE = 'sluice:availability_objective:ratio';
export const ERROR_BUDGET = `(1 - scalar(max(${OBJECTIVE})))`;
/** The number of errors that the short window needs, so that one failed request to an idle service does not page. */
const MIN_ERRORS = 10;
/** The name of an AppDeployment's pod: <name>-<revision>-<suffix>. */
const APP_POD = '(.+)-[a-z0-9]+-[a-z0-9]{5}';

function rateRecords(record: string, where: { readonly code?: string }): RecordingRule[] {
  const rate = (target: { readonly app?: string; readonly pod?: string } = {}): string =>
    `rate(${select(serviceMetrics.requests, { ...where, ...target })}[5m])`;
  // Without the target labels of the provided PodMonitors, the name comes from the pod. Summing first
  // removes an application's own `name` label, whose replacement would create duplicate series and fail the rule.
  const byPod = `sum by (cluster, namespace, pod) (${rate({ pod: `=~"${APP_POD}"` })})`;
  const unlabeled = copyLabel(byPod, 'pod', 'name', APP_POD);
  const [preferred, fallback] = [rate({ app: '="app-deployment"' }), unlabeled].map(
    (series) => `sum by (${RESOURCE}) (${series})`,
  );
  const apps = state(resourceMetrics.active, { kind: '="AppDeployment"' });
  return [
    { record, labels: { kind: 'AppDeployment' }, expr: `${preferred}\nor (${fallback} and ${apps})` },
    ...catalogKindNames.map((kind) => ({ record, labels: { kind }, expr: acrossPods('sum', ofPodsOf(kind, rate())) })),
  ];
}

export const errorBudgetRecords: readonly RecordingRule[] = [
  { record: OBJECTIVE, expr: 'vector(0.999)' },
  ...rateRecords(REQUESTS, {}),
  ...rateRecords(ERRORS, { code: '=~"5.."' }),
];

/** The long window shows that the loss is significant, and the short window that it continues. */
function burnsFasterThan(factor: number, longMinutes: number, shortMinutes: number): string {
  const over = (aggregation: string, record: string, minutes: number): string =>
    minutes === 5 ? record : `${aggregation}_over_time(${record}[${minutes}m])`;
  const burns = (minutes: number): string =>
    `${over('sum', ERRORS, minutes)} / ${over('sum', REQUESTS, minutes)} > ${factor} * ${ERROR_BUDGET}`;
  const hasEnoughErrors = `${over('avg', ERRORS, shortMinutes)} * ${shortMinutes * 60} >= ${MIN_ERRORS}`;
  return [burns(longMinutes), burns(shortMinutes), hasEnoughErrors].join('\nand ');
}

const steps: Omit<Runbook, 'symptom'> = {
  diagnosis: [status, logs],
  remedy: [
    undoRollout,
    {
      id: 'error-code',
      text: 'For an order book or counter, look up the [error code](../reference/errors.md) that clients receive. It names the exhausted limit or the unavailable dependency',
    },
  ],
};

export const errorBudgetAlerts: readonly Alert[] = [
  {
    name: 'SluiceErrorBudgetFastBurn',
    priority: 'P1',
    subject: 'Resource',
    summary: 'Server errors would use up a 30-day error budget in about two days.',
    expr: burnsFasterThan(14.4, 60, 5),
    for: '2m',
    runbook: {
      symptom: 'The share of 5xx responses exceeds 14.4 times the error budget over both 1 hour and 5 minutes.',
      ...steps,
    },
  },
  {
    name: 'SluiceErrorBudgetSlowBurn',
    priority: 'P2',
    subject: 'Resource',
    summary: 'Server errors would use up a 30-day error budget in five days.',
    expr: burnsFasterThan(6, 360, 30),
    for: '15m',
    runbook: {
      symptom: 'The share of 5xx responses exceeds 6 times the error budget over both 6 hours and 30 minutes.',
      ...steps,
    },
  },
];
