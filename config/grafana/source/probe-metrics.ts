/** Selects the uptime probes among the other targets of a blackbox exporter. */
export const uptimeJob = { job: '="sluice-uptime"' } as const;

const gauge = (name: string) => ({ type: 'gauge', name, help: '', labels: ['job', 'namespace', 'name'] }) as const;

/** The series of an uptime probe, with the target labels that config/uptime sets. */
export const probeMetrics = {
  success: gauge('probe_success'),
  seconds: gauge('probe_duration_seconds'),
  up: gauge('up'),
};
