import { expect, test } from 'vitest';
import { LONG_TAG } from '../../../../../test-harness/tier.ts';
import { runDrill } from './drill.ts';

test('after every kind of fault, each restore matches the orders that the client recorded or is correctly refused', {
  tags: LONG_TAG,
  timeout: 1_200_000,
}, async () => {
  const cycles = 30;
  const lines: string[] = [];
  const result = await runDrill(cycles, 1, (line) => lines.push(line));
  expect(result, lines.join('\n')).toMatchObject({ cycles, wrongRestores: 0, undetected: 0, falseAlarms: 0 });
  expect(result.restores - result.refused).toBeGreaterThan(2 * cycles);
});
