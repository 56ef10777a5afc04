import type { FleetUpgrade } from '@sluice/api';
import { createMetrics, defineMetrics } from '@sluice/runtime/telemetry';
import type { Registry } from 'prom-client';

export const fleetMetrics = defineMetrics({
  info: {
    type: 'gauge',
    name: 'sluice_fleet_upgrade_info',
    help: 'One series per FleetUpgrade, with the reason of its Ready condition, such as Soaking or Halted. The value is always 1.',
    labels: ['name', 'version', 'reason'],
  },
  resources: {
    type: 'gauge',
    name: 'sluice_fleet_upgrade_resources',
    help: 'Number of resources or customers of a FleetUpgrade, by state: upgraded, remaining or skipped.',
    labels: ['name', 'state'],
  },
});

/** Registers the gauges. At each scrape, `read` must return the current FleetUpgrades. */
export function registerFleetMetrics(registry: Registry, read: () => Iterable<FleetUpgrade>): void {
  const { info, resources } = createMetrics(fleetMetrics, registry);
  const collect = (): void => {
    info.reset();
    resources.reset();
    for (const { metadata, spec, status } of read()) {
      const { name } = metadata;
      const { conditions = [], total = 0, upgraded = 0, skipped = 0 } = status ?? {};
      const ready = conditions.find(({ type }) => type === 'Ready');
      if (ready === undefined) continue;
      info.set({ name, version: spec.version, reason: ready.reason }, 1);
      for (const [state, count] of Object.entries({ upgraded, remaining: total - upgraded, skipped }))
        resources.set({ name, state }, count);
    }
  };
  for (const gauge of [info, resources]) Object.assign(gauge, { collect });
}
