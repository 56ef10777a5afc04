import type { FleetUpgrade } from '@sluice/api';
import { expect, test } from 'vitest';
import { hasProblem } from './assess.ts';
import { assessFleetUpgrade } from './fleet-upgrade.ts';

test.each([
  ['True', 'Complete', 'Ready', false],
  ['False', 'Soaking', 'Progressing', false],
  ['False', 'Halted', 'Degraded', true],
  ['False', 'UnknownVersion', 'Degraded', true],
])('Ready=%s with reason %s is %s', (status, reason, state, isProblem) => {
  const assessment = assessFleetUpgrade({
    metadata: { name: 'next' },
    spec: { version: '1.1.0', waves: [10, 100] },
    status: { wave: 1, total: 20, upgraded: 2, conditions: [{ type: 'Ready', status, reason, message: 'Why.' }] },
  } as FleetUpgrade);
  expect(assessment).toMatchObject({ state, details: { wave: '1 of 2', upgraded: '2 of 20' } });
  expect(hasProblem(assessment)).toBe(isProblem);
});
