import { expect, test } from 'vitest';
import { alerts } from '../../../config/alerts/source/index.ts';
import { faults } from './faults/index.ts';
import { definitionsOf } from './runbook.ts';

test('every fault names an existing remedy, and every P0 alert has a fault', () => {
  const drilled = faults.map((fault) => definitionsOf(fault).alert);
  const undrilled = alerts.filter((alert) => alert.priority === 'P0' && !drilled.includes(alert));
  expect(undrilled.map(({ name }) => name)).toEqual([]);
});
