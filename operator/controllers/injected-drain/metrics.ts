import { createMetrics, defineMetrics } from '@sluice/runtime/telemetry';
import type { Registry } from 'prom-client';
import type { WorkloadDrains } from './drain-log.ts';

const labels = ['namespace', 'kind', 'name'] as const;

export const injectedDrainMetrics = defineMetrics({
  pods: {
    type: 'gauge',
    name: 'sluice_injected_draining_pods',
    help: 'Number of pods of a workload that are draining connections.',
    labels,
  },
  open: {
    type: 'gauge',
    name: 'sluice_injected_draining_connections',
    help: 'Number of connections that are still open on the draining pods of a workload.',
    labels,
  },
  connections: {
    type: 'counter',
    name: 'sluice_injected_connections_total',
    help: 'Number of connections on the terminated pods of a workload, by outcome.',
    labels: [...labels, 'outcome'],
  },
});

/** Registers the metrics. At each scrape, `read` must return the current figures of all workloads. */
export function registerInjectedDrainMetrics(registry: Registry, read: () => readonly WorkloadDrains[]): void {
  const metrics = createMetrics(injectedDrainMetrics, registry);
  // The registry collects the metrics in order and at once, so the first one refreshes them all.
  const collect = (): void => {
    for (const metric of Object.values(metrics)) metric.reset();
    for (const { workload, pods, open, totals } of read()) {
      const { podsWithoutReport: _, notDrained: _others, ...outcomes } = totals;
      metrics.pods.set({ ...workload }, pods);
      metrics.open.set({ ...workload }, open);
      for (const [outcome, count] of Object.entries(outcomes)) metrics.connections.inc({ ...workload, outcome }, count);
    }
  };
  Object.assign(metrics.pods, { collect });
}
