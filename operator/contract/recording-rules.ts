// The Prometheus recording rules that the alerts define and a FleetUpgrade reads, by kind, namespace and name.

export const REQUEST_RATE_RECORD = 'sluice:http_requests:rate5m';
export const ERROR_RATE_RECORD = 'sluice:http_errors:rate5m';
