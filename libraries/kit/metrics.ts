import { defineMetrics } from '@sluice/runtime/telemetry';

/** Metrics of every Sluice HTTP service. `route` is the route pattern, never the path, to keep cardinality low. */
export const serviceMetrics = defineMetrics({
  requests: {
    type: 'counter',
    name: 'http_requests_total',
    help: 'Total number of completed HTTP requests, by method, route pattern and status code. A forwarded request is counted only by the member that received it from the client.',
    labels: ['method', 'route', 'code'],
  },
  requestSeconds: {
    type: 'histogram',
    name: 'http_request_duration_seconds',
    help: 'HTTP request latency in seconds, from the request line to the end of the response.',
    labels: ['method', 'route'],
    buckets: [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
  },
});

/** Metrics of services that use TLS. */
export const certificateMetrics = defineMetrics({
  expires: {
    type: 'gauge',
    name: 'tls_certificate_expiry_timestamp_seconds',
    help: 'Expiration time of the TLS certificate in use, as a Unix timestamp in seconds.',
    labels: [],
  },
  reloads: {
    type: 'counter',
    name: 'tls_certificate_reloads_total',
    help: 'Total number of TLS certificate reloads, by result: used, or unusable (the previous certificate stays in use).',
    labels: ['result'],
  },
});

/** Metrics of services that require tokens. */
export const authMetrics = defineMetrics({
  authentications: {
    type: 'counter',
    name: 'http_authentications_total',
    help: 'Total number of bearer token checks, by result: cached, verified, rejected or keys_unavailable.',
    labels: ['result'],
  },
});
