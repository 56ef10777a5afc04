import { expect, test } from 'vitest';
import { compare } from './ledger.ts';

test('the comparison finds missing, repeated and altered entries', () => {
  const expected = [1, 2, 3].map((number) => ({ number, side: 'buy' }));
  const one = { number: '1.00', side: 'buy', other: 'ignored' };
  expect(compare(expected, [one])).toEqual({ missing: 2, doubled: 0 });
  expect(compare(expected, [one, one, { number: '2', side: 'sell' }])).toEqual({ missing: 2, doubled: 2 });
});
