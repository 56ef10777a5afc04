import { defineMetrics } from '../telemetry/metrics.ts';

/**
 * The leader election metrics. The status gauge has the same name and label as in client-go, so that dashboards and
 * alerts for Go operators work unchanged.
 */
export const electionMetrics = defineMetrics({
  master: {
    type: 'gauge',
    name: 'leader_election_master_status',
    help: 'Whether this process is the leader (1) or a standby (0). The name label is the name of the leader election Lease.',
    labels: ['name'],
  },
  fencedWrites: {
    type: 'counter',
    name: 'leader_election_fenced_writes_total',
    help: 'Total number of API server writes that were not sent because this process had lost or released leadership. The name label is the name of the leader election Lease.',
    labels: ['name'],
  },
});
