import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import type { Alert } from './alert.ts';
import { condition, state } from './expressions.ts';
import { applyManifest, deletePod, logs, status, uncordon } from './steps.ts';

const rejected = `${condition('Accepted')} != 1`;

export const resourceAlerts: readonly Alert[] = [
  {
    name: 'SluiceResourceNotReady',
    priority: 'P2',
    subject: 'Resource',
    summary: 'A resource is not ready.',
    expr: `${condition('Ready')} != 1\nand ${state(resourceMetrics.active)} == 1\nunless ${rejected}`,
    for: '15m',
    runbook: {
      symptom:
        'The resource has not started, lacks pods, has no working route, or is a failing standby or a fenced primary.',
      diagnosis: [status, logs],
      remedy: [applyManifest, uncordon, deletePod],
    },
  },
  {
    name: 'SluiceSpecRejected',
    priority: 'P2',
    subject: 'Resource',
    summary: 'The operator cannot apply a spec.',
    expr: rejected,
    for: '1m',
    runbook: {
      symptom: 'Changes to the resource have no effect. The last accepted spec keeps running.',
      diagnosis: [status],
      remedy: [
        applyManifest,
        { id: 'conflict', text: 'For a name conflict, quota or webhook, see [Troubleshooting](troubleshooting.md)' },
      ],
    },
  },
];
