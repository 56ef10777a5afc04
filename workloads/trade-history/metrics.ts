import { defineMetrics } from '@sluice/runtime/telemetry';

export const historyMetrics = defineMetrics({
  lastSuccess: {
    type: 'gauge',
    name: 'sluice_history_last_success_timestamp_seconds',
    help: 'Time at which a task (stream, backups, positions, archive or progress) last completed a step, or 0 if it has not.',
    labels: ['task'],
  },
  failures: {
    type: 'counter',
    name: 'sluice_history_failures_total',
    help: 'Total number of failed steps, by task and error code.',
    labels: ['task', 'code'],
  },
});
