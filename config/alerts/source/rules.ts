import { kindNames } from '@sluice/api';
import { fleetDashboard } from '../../grafana/source/fleet.ts';
import { kindDashboards } from '../../grafana/source/kind-dashboards.ts';
import { operatorDashboard } from '../../grafana/source/operator.ts';
import { type Alert, type RecordingRule, severities } from './alert.ts';
import { alertGroups } from './index.ts';

export const RUNBOOKS_PAGE = 'docs/operations/runbooks.md';

interface AlertingRule {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<'summary' | 'description' | 'runbook_url' | 'dashboard_url', string>>;
}

export interface RuleGroup {
  readonly name: string;
  readonly interval: string;
  readonly rules: readonly (RecordingRule | AlertingRule)[];
}

export const subjectDashboards = {
  ...kindDashboards,
  FleetUpgrade: fleetDashboard,
  Node: fleetDashboard,
  Operator: operatorDashboard,
};
const kinds = kindNames.toSorted();

/** Returns the groups of a Prometheus rule file. Links are relative to Grafana and to the repository. */
export function ruleGroups(): RuleGroup[] {
  return alertGroups.map(({ name, interval, records, alerts }) => ({
    name,
    interval,
    rules: [...records, ...alerts.map(alertingRule)],
  }));
}

function alertingRule(alert: Alert): AlertingRule {
  const { name, expr, priority, subject, summary } = alert;
  const kind = kinds.find((one) => one === subject);
  return {
    alert: name,
    expr,
    ...(alert.for !== undefined && { for: alert.for }),
    labels: { severity: severities[priority], priority, ...(kind && { kind }) },
    annotations: {
      summary,
      description: description(alert),
      runbook_url: `${RUNBOOKS_PAGE}#${name.toLowerCase()}`,
      dashboard_url: dashboardUrl(alert),
    },
  };
}

const label = (name: string): string => `{{ $labels.${name} }}`;

/** Names the affected object and the symptom, and ends with the first command of the runbook, ready to paste. */
function description({ subject, part, runbook }: Alert): string {
  // `$labels` has only the labels of the expression, not those that the rule adds.
  const kind = subject === 'Resource' ? label('kind') : subject;
  const command = (runbook.diagnosis[0]?.command ?? '')
    .replaceAll('"', '')
    .replace('$KIND', () => kind)
    .replaceAll(/\$([A-Z]+)/g, (_, variable: string) => label(variable.toLowerCase()));
  const text = `${runbook.symptom} Run: ${command}`;
  if (subject === 'Operator') return text;
  if (subject === 'FleetUpgrade') return `FleetUpgrade ${label('name')}: ${text}`;
  if (subject === 'Node') return `Node ${label('node')}: ${text}`;
  return `${kind} ${label('namespace')}/${label('name')}${part === undefined ? '' : `, ${part} ${label(part)}`}: ${text}`;
}

function dashboardUrl({ subject }: Alert): string {
  const cluster = (separator: string): string =>
    `{{ with $labels.cluster }}${separator}var-cluster={{ urlquery . }}{{ end }}`;
  if (subject === 'FleetUpgrade' || subject === 'Node' || subject === 'Operator')
    return `/d/${subjectDashboards[subject].uid}${cluster('?')}`;
  const uid =
    subject === 'Resource'
      ? kinds.map((kind) => `{{ if eq $labels.kind "${kind}" }}${subjectDashboards[kind].uid}{{ end }}`).join('')
      : subjectDashboards[subject].uid;
  return `/d/${uid}?var-namespace=${label('namespace')}&var-name=${label('name')}${cluster('&')}`;
}
