import { expect, test } from 'vitest';
import { median, quantiles, spread } from './statistics.ts';

test('a quantile is one of the values, by nearest rank', () => {
  const values = Array.from({ length: 200 }, (_, index) => 200 - index);
  expect(quantiles(values, [0.5, 0.99, 1])).toEqual([100, 198, 200]);
  expect(quantiles([7], [0.99])).toEqual([7]);
  expect(quantiles([], [0.5])).toEqual([Number.NaN]);
});

test('spread returns the median, minimum and maximum', () => {
  expect(spread([9, 1, 4])).toEqual({ median: 4, min: 1, max: 9 });
  expect(spread([1, 2, 3, 10])).toEqual({ median: 2.5, min: 1, max: 10 });
  expect(median([])).toBeNaN();
});
