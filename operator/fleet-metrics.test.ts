import type { FleetUpgrade } from '@sluice/api';
import { createRegistry } from '@sluice/runtime/telemetry';
import { expect, test } from 'vitest';
import { registerFleetMetrics } from './fleet-metrics.ts';

test('a halted FleetUpgrade has series until it is deleted', async () => {
  const status = { total: 5, upgraded: 2, conditions: [{ type: 'Ready', status: 'False', reason: 'Halted' }] };
  const upgrades = [{ metadata: { name: 'next' }, spec: { version: '2.0.0' }, status } as FleetUpgrade];
  const registry = createRegistry();
  registerFleetMetrics(registry, () => upgrades);
  const metrics = await registry.metrics();
  expect(metrics).toContain('sluice_fleet_upgrade_info{name="next",version="2.0.0",reason="Halted"} 1');
  expect(metrics).toContain('sluice_fleet_upgrade_resources{name="next",state="remaining"} 3');
  upgrades.pop();
  expect(await registry.metrics()).not.toContain('name="next"');
});
