import { expect, test } from 'vitest';
import { TokenCache } from './token-cache.ts';

function retainedOf(count: number, bytes: number): number[] {
  const cache = new TokenCache<number>();
  const all = Array.from({ length: count }, (_, index) => index);
  // Store every token twice, as two concurrent requests with the same new token would.
  for (const index of all.flatMap((one) => [one, one])) cache.set(String(index), index, bytes);
  return all.filter((index) => cache.get(String(index)) === index);
}

test('the cache retains the newest 10,000 small tokens', () => {
  const retained = retainedOf(10_005, 500);
  expect([retained.length, retained[0]]).toEqual([10_000, 5]);
});

test('the cache retains at most 16 MiB of large tokens', () => {
  expect(retainedOf(3_000, 8 * 1024)).toHaveLength(2_048);
});
