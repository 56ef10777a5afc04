import { defineMetrics } from '../telemetry/metrics.ts';

export const eventMetrics = defineMetrics({
  events: {
    type: 'counter',
    name: 'event_recorder_events_total',
    help: 'Total number of Kubernetes events recorded, by result: created, aggregated into an earlier event, dropped by a limit, or failed to be written.',
    labels: ['result'],
  },
  known: {
    type: 'gauge',
    name: 'event_recorder_known_events',
    help: 'Number of Kubernetes events that the recorder tracks, either waiting to be written or kept for aggregation. New events are dropped when the limit is reached.',
    labels: [],
  },
  limit: {
    type: 'gauge',
    name: 'event_recorder_known_events_limit',
    help: 'Maximum number of Kubernetes events that the recorder can track at the same time.',
    labels: [],
  },
});
