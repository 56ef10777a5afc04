import type { NumberFormat } from '@sluice/contract';
import { expect, test } from 'vitest';
import { textOf } from '../core/number-text.ts';
import { formatOfSeries } from './series.ts';
import { findOtherReadings } from './text-readings.ts';

const parts = ['x', 'y'];
const plain = { prefix: '', padding: 0, encoding: 'Decimal' } as const;

function textIn(format: NumberFormat, series: string, number: bigint): string {
  const counter = { name: 'invoices', start: 1n, step: 1n, format, series: { parts: parts.map((name) => ({ name })) } };
  return textOf(number, formatOfSeries(counter, series) ?? format);
}

test.each<Partial<NumberFormat>>([
  { prefix: '{x}-{y}-' },
  { prefix: '{x}{y}', padding: 2 },
  { prefix: '{x}-', suffix: '-{y}' },
  { prefix: '{x}', suffix: '{y}/{x}' },
  { prefix: '{y}{x}', encoding: 'Crockford32' },
])('finds every series and number with the same text in %j', (given) => {
  const format = { ...plain, ...given };
  const values = ['a', '1', 'a1', '1a', '11', 'a-', '-a', 'a-1', '1-a'];
  const numbers = values.flatMap((x) =>
    values.flatMap((y) => [1n, 11n, 33n, 111n].map((number) => ({ series: `${x}/${y}`, number }))),
  );
  for (const [text, equals] of Map.groupBy(numbers, ({ series, number }) => textIn(format, series, number))) {
    const [first, ...others] = equals;
    const readings = findOtherReadings(text, first?.series ?? '', parts, format);
    expect(readings).toEqual(expect.arrayContaining(others));
    expect(readings?.filter(({ series, number }) => textIn(format, series, number) !== text)).toEqual([]);
  }
});

test('keeps a part that the format omits', () => {
  const format = { ...plain, prefix: '{y}' };
  expect(findOtherReadings('a11', 'acme/a1', parts, format)).toEqual([{ series: 'acme/a', number: 11n }]);
});

test('gives up on a text with too many readings', () => {
  const format = { ...plain, prefix: '{x}{y}' };
  const series = `${'1'.repeat(100)}/${'1'.repeat(100)}`;
  expect(findOtherReadings(textIn(format, series, 1n), series, parts, format)).toBeUndefined();
});
