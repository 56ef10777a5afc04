import type { Registry } from 'prom-client';
import { createMetrics, defineMetrics, type Metrics } from '../telemetry/metrics.ts';

/**
 * The `listener` metric label: the client port (`service`), the port for probes and scrapers (`admin`), the local admin
 * socket (`socket`), the binary protocol port (`binary`) or the port for other replicas (`peers`).
 */
export type Listener = 'service' | 'admin' | 'socket' | 'binary' | 'peers';

/** All values of the `reason` label of `sluice_serve_closed_total`. */
const CLOSE_REASONS = [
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
/** The reason why a guarded port closed a connection. */
export type CloseReason = (typeof CLOSE_REASONS)[number];

/** Metrics that every guarded port reports. */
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

/** Returns the `serveMetrics` of `registry`, registering them on first use. All ports of a process share them. */
export function serveMetricsOf(registry: Registry): Metrics<typeof serveMetrics> {
  return known.getOrInsertComputed(registry, () => createMetrics(serveMetrics, registry));
}

/**
 * Returns a function that counts the connections of `listener` that were closed to enforce a limit. Every reason is
 * initialized to 0, so that `rate()` sees its first increment.
 */
export function countRejected(registry: Registry, listener: Listener): (reason: CloseReason) => void {
  const { closed } = serveMetricsOf(registry);
  for (const reason of CLOSE_REASONS) closed.inc({ listener, reason }, 0);
  return (reason) => closed.inc({ listener, reason });
}
