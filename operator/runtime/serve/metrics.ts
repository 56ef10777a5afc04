import type { Registry } from 'prom-client';
import { createMetrics, defineMetrics, type Metrics } from '../telemetry/metrics.ts';

/** What the metrics call a port: for clients, for probes and scrapers, for the administrator of this machine, or of another protocol. */
export type Listener = 'service' | 'admin' | 'socket' | 'binary' | 'peers';

/** Every reason there is. */
export const CLOSE_REASONS = [
  'evicted',
  'connections',
  'connections_of_address',
  'headers',
  'late',
  'malformed',
  'slow_reader',
  'unsent_bytes',
  'unsent_bytes_in_all',
] as const;
/** Why a guarded port ended a connection. */
export type CloseReason = (typeof CLOSE_REASONS)[number];

/** Metrics of every port. */
export const serveMetrics = defineMetrics({
  connections: {
    type: 'gauge',
    name: 'sluice_serve_connections',
    help: 'Number of open HTTP connections, by listener (service, admin, socket).',
    labels: ['listener'],
  },
  unsentBytes: {
    type: 'gauge',
    name: 'sluice_serve_unsent_bytes',
    help: 'Bytes buffered for sending to clients, by listener. Sampled once per second while connections are open.',
    labels: ['listener'],
  },
  closed: {
    type: 'counter',
    name: 'sluice_serve_closed_total',
    help: `Total number of connections that the server closed to enforce a limit, by listener (service, admin, socket, binary, peers) and reason (${CLOSE_REASONS.join(', ')}).`,
    labels: ['listener', 'reason'],
  },
});

const known = new WeakMap<Registry, Metrics<typeof serveMetrics>>();

/** The metrics of all guarded ports of a program, which share one registry. */
export function serveMetricsOf(registry: Registry): Metrics<typeof serveMetrics> {
  const metrics = known.get(registry) ?? createMetrics(serveMetrics, registry);
  known.set(registry, metrics);
  return metrics;
}

/** Counts the connections of `listener` that a limit ends. Every reason is there from the start, so that its first one has a rate. */
export function countRejected(registry: Registry, listener: Listener): (reason: CloseReason) => void {
  const { closed } = serveMetricsOf(registry);
  for (const reason of CLOSE_REASONS) closed.inc({ listener, reason }, 0);
  return (reason) => closed.inc({ listener, reason });
}
