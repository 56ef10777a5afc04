import { expect, test } from 'vitest';
import { trialsTable } from './report.ts';

test('a row has the median and range of its trials, so that one failed round shows', () => {
  const trials = [
    { setup: 'book', failed: 0, p99: 30 },
    { setup: 'control', failed: 0 },
    { setup: 'book', failed: 2, p99: 10 },
    { setup: 'book', failed: 0, p99: 20 },
  ];
  const lines = trialsTable(trials, { p99: ({ p99 }) => p99, Failed: ({ failed }) => failed }).split('\n');
  expect(lines.slice(2)).toEqual(['| book | 20 (10–30) | 0 (0–2) |', '| control |  | 0 |']);
});
