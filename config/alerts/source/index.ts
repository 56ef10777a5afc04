import type { Alert, AlertGroup } from './alert.ts';
import { backupAlerts } from './backups.ts';
import { certificateAlerts, certificateRecords } from './certificates.ts';
import { controlPlaneAlerts } from './control-plane.ts';
import { errorBudgetAlerts, errorBudgetRecords } from './error-budget.ts';
import { exhaustionAlerts } from './exhaustion.ts';
import { historyAlerts } from './history.ts';
import { memberAlerts } from './members.ts';
import { outageAlerts, outageRecords } from './outages.ts';
import { publishingAlerts } from './publishing.ts';
import { resourceAlerts } from './resources.ts';
import { rolloutAlerts } from './rollouts.ts';
import { uptimeAlerts, uptimeRecords } from './uptime.ts';
import { usageAlerts, usageRecords } from './usage.ts';

export const alertGroups: readonly AlertGroup[] = [
  { name: 'sluice-outages', interval: '5s', records: outageRecords, alerts: outageAlerts },
  { name: 'sluice-error-budget', interval: '30s', records: errorBudgetRecords, alerts: errorBudgetAlerts },
  { name: 'sluice-uptime', interval: '15s', records: uptimeRecords, alerts: uptimeAlerts },
  {
    name: 'sluice-health',
    interval: '30s',
    records: [...certificateRecords, ...usageRecords],
    alerts: [
      ...resourceAlerts,
      ...rolloutAlerts,
      ...memberAlerts,
      ...backupAlerts,
      ...publishingAlerts,
      ...historyAlerts,
      ...exhaustionAlerts,
      ...usageAlerts,
      ...certificateAlerts,
      ...controlPlaneAlerts,
    ],
  },
];

export const alerts: readonly Alert[] = alertGroups.flatMap((group) => group.alerts);

/** Returns the shell command of a runbook step, exactly as the runbook shows it. Throws if there is none. */
export function runbookCommand(alertName: string, stepId: string): string {
  const { diagnosis = [], remedy = [] } = alerts.find(({ name }) => name === alertName)?.runbook ?? {};
  const command = [...diagnosis, ...remedy].find(({ id }) => id === stepId)?.command;
  if (command === undefined) throw new Error(`the runbook of ${alertName} has no command with the ID ${stepId}`);
  return command;
}
