import { seededRandom } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { sortByNumber, sortByText } from './sort-steps.ts';
import { runAtOnce } from './steps.ts';

const LENGTHS = [0, 1, 2, 3, 1_000, 8_192, 8_193, 70_001];
const ignore = () => undefined;

function randomKeys(length: number, limit: number) {
  const random = seededRandom(length + 1);
  const keys = Array.from({ length }, () => Math.floor(random() * random() * limit));
  const expected = [...keys.keys()].sort((a, b) => (keys[a] ?? 0) - (keys[b] ?? 0));
  return { keys, indexes: Int32Array.from(keys.keys()), expected };
}

test.each(LENGTHS)('%i indexes are sorted by their texts, stably', (length) => {
  const { keys, indexes, expected } = randomKeys(length, length);
  const texts = keys.map((key) => String(key).padStart(6, '0'));
  expect([...runAtOnce(sortByText(indexes, texts), ignore)]).toEqual(expected);
});

test.each(LENGTHS)('%i indexes are sorted by their numbers, stably', (length) => {
  for (const limit of [length, 2 ** 35, Number.MAX_SAFE_INTEGER]) {
    const { keys, indexes, expected } = randomKeys(length, limit);
    expect([...runAtOnce(sortByNumber(indexes, Float64Array.from(keys), limit), ignore)]).toEqual(expected);
  }
});

test('a largest key that is a power of the radix gets its own pass', () => {
  const sorted = sortByNumber(Int32Array.of(0, 1), Float64Array.of(4_096, 1), 4_096);
  expect([...runAtOnce(sorted, ignore)]).toEqual([1, 0]);
});
