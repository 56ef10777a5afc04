import { expect, test } from 'vitest';
import { adviceFor } from './next-steps.ts';

test('a book that has lost its data is advised to list its backups only if it has any', () => {
  const commandsFor = (spec: object) =>
    adviceFor({ kind: 'OrderBook', metadata: { name: 'spot' }, spec } as Parameters<typeof adviceFor>[0], {
      type: 'Ready',
      reason: 'DataLost',
    }).commands;
  expect(commandsFor({ backup: {} })).toEqual(['kubectl sluice backup list spot']);
  expect(commandsFor({})).toEqual([]);
});

test.each([
  ['Strict', 'past the highest number'],
  ['Gapless', 'to exactly the last number'],
])('a regressed %s counter is advised to advance %s', (ordering, rule) => {
  const counter = { kind: 'SequenceCounter', metadata: { name: 'ids' }, spec: { ordering } };
  const condition = { type: 'LedgerRegressed', reason: 'LedgerBehind' };
  expect(adviceFor(counter as Parameters<typeof adviceFor>[0], condition).nextStep).toContain(rule);
});
