import { expect, test } from 'vitest';
import { budgetWarnings, describeSlowest } from './slowest.ts';

test('the ten slowest files are listed, slowest first', () => {
  const times = [3, 12, 1, 7, 5, 9, 2, 11, 4, 6, 8, 10].map((seconds) => ({
    file: `hack/${seconds}.test.ts`,
    seconds,
  }));
  const lines = describeSlowest(times).map((line) => line.trim());
  expect(lines).toEqual([
    'slowest files:',
    ...[12, 11, 10, 9, 8, 7, 6, 5, 4, 3].map((seconds) => `${seconds} s  hack/${seconds}.test.ts`),
    '',
  ]);
});

test('a run without test files lists nothing', () => {
  expect(describeSlowest([])).toEqual([]);
});

test('only a file with more than 2 % of the total gets a warning', () => {
  const even = Array.from({ length: 50 }, (_, index) => ({ file: `${index}.test.ts`, seconds: 2 }));
  expect(budgetWarnings(even)).toEqual([]);
  const warnings = budgetWarnings([...even, { file: 'slow.test.ts', seconds: 3 }]);
  expect(warnings.filter((line) => line.startsWith('warning'))).toEqual([
    'warning: slow.test.ts takes 2.9 % of the test time',
  ]);
});
