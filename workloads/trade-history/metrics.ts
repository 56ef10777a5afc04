import { defineMetrics } from '@sluice/runtime/telemetry';

export const historyMetrics = defineMetrics({
  lag: {
    type: 'gauge',
    name: 'sluice_history_lag_seconds',
    help: 'Time since the history last had every acknowledged command, or 0 if it reads only the trade stream.',
    labels: [],
  },
  sequence: {
    type: 'gauge',
    name: 'sluice_history_sequence',
    help: 'Sequence number of the last command whose events are stored.',
    labels: [],
  },
  stopped: {
    type: 'gauge',
    name: 'sluice_history_stopped',
    help: '1 while a source has stopped with an error that an administrator must resolve, by error code.',
    labels: ['code'],
  },
  gaps: {
    type: 'gauge',
    name: 'sluice_history_gaps',
    help: 'Number of gaps that an administrator has accepted.',
    labels: [],
  },
  restores: {
    type: 'gauge',
    name: 'sluice_history_restores',
    help: 'Number of restores in place that the history has followed.',
    labels: [],
  },
  archivedBefore: {
    type: 'gauge',
    name: 'sluice_history_archived_before_timestamp_seconds',
    help: 'Time before which rows have moved to the archive, or 0 if none have.',
    labels: [],
  },
  lastSuccess: {
    type: 'gauge',
    name: 'sluice_history_last_success_timestamp_seconds',
    help: 'Time at which a task (events, stream, backups, archive or progress) last completed a step, or 0 if it has not.',
    labels: ['task'],
  },
  failures: {
    type: 'counter',
    name: 'sluice_history_failures_total',
    help: 'Total number of failed steps, by task and error code.',
    labels: ['task', 'code'],
  },
});
