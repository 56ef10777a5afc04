import { fleetMetrics } from '../../../operator/fleet-metrics.ts';
import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import type { Alert } from './alert.ts';
import { acrossOperators, condition, select } from './expressions.ts';
import { logs, patchSpec, sluice, status, undoRollout } from './steps.ts';

const severed = select(resourceMetrics.rolloutConnections, { outcome: '=~"severed.*"' });

export const rolloutAlerts: readonly Alert[] = [
  {
    name: 'SluiceRolloutStalled',
    priority: 'P2',
    subject: 'AppDeployment',
    summary: 'A rollout stalled or was aborted.',
    expr: `${condition('Stalled', 'AppDeployment')} == 1\nunless ${condition('Accepted', 'AppDeployment')} != 1`,
    for: '1m',
    runbook: {
      symptom:
        'The requested version is not rolled out, because its pods failed or were rejected, or the rollout was aborted.',
      diagnosis: [status, logs],
      remedy: [
        undoRollout,
        {
          id: 'retry',
          text: 'If the rollout was aborted for a cause that you have fixed, retry it',
          command: sluice('rollout retry "$NAME"'),
        },
      ],
    },
  },
  {
    name: 'SluiceFleetUpgradeHalted',
    priority: 'P2',
    subject: 'FleetUpgrade',
    summary: 'A release has halted.',
    expr: `max by (cluster, name) (${select(fleetMetrics.info, { reason: '="Halted"' })}) == 1`,
    runbook: {
      symptom:
        'An upgraded resource failed, or its errors increased. Applications return to their previous revisions, while order books and counters keep the new version.',
      diagnosis: [{ id: 'status', text: 'Show the cause', command: 'kubectl sluice status "fup/$NAME"' }],
      remedy: [
        {
          id: 'delete',
          text: 'If the version is at fault, delete the FleetUpgrade, and [release another](fleet-upgrades.md#failed-releases)',
          command: 'kubectl delete fleetupgrade "$NAME"',
        },
        {
          id: 'resume',
          text: 'Otherwise repair the resource or list it in `spec.exclude`, and resume',
          command: 'kubectl annotate fleetupgrade "$NAME" sluice.dev/resume="$(date +%s)" --overwrite',
        },
      ],
    },
  },
  {
    name: 'SluiceConnectionsSevered',
    priority: 'P3',
    subject: 'AppDeployment',
    summary: 'A rollout cut open connections.',
    // The gauge keeps its value until the next rollout, so only a recent change counts.
    expr: acrossOperators(`${severed} > 0 and changes(${severed}[30m]) > 0`),
    runbook: {
      symptom: 'In the last 30 minutes, pods reached their drain deadline or were lost with connections still open.',
      diagnosis: [status],
      remedy: [
        {
          id: 'deadline',
          text: 'If connections need more time, raise the deadline of future pods to `DEADLINE` seconds',
          command: patchSpec('{drain: {deadlineSeconds: $DEADLINE}}'),
        },
        {
          id: 'hook',
          text: 'If clients never disconnect, close their connections from a [drain hook](../app-deployment/connection-draining.md)',
        },
        {
          id: 'restart',
          text: 'The alert ends after 30 minutes, or with the next rollout that cuts no connection. To test your change now, replace the pods',
          command: sluice('rollout restart "$NAME"'),
        },
      ],
    },
  },
];
