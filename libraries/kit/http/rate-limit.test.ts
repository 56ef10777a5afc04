import { VirtualClock } from '@sluice/runtime/testing';
import { expect, it } from 'vitest';
import { createRateLimit } from './rate-limit.ts';

it('allows a burst of one second of commands and then the configured rate, for each caller separately', async () => {
  const clock = new VirtualClock();
  const limit = createRateLimit(clock, 10);
  expect(limit.take('a', 11)).toBe(10);
  expect(limit.take('a', 1)).toBe(0);
  expect(limit.take('b', 1)).toBe(1);
  await clock.advance(250);
  expect(limit.take('a', 5)).toBe(2);
  expect(limit.take('a', 5)).toBe(0);
});

it('takeAll grants all tokens or none, and a count above the burst size leaves a debt', async () => {
  const clock = new VirtualClock();
  const limit = createRateLimit(clock, 10);
  expect([limit.takeAll('a', 4), limit.takeAll('a', 8)]).toEqual([0, 200]);
  await clock.advance(200);
  expect(limit.takeAll('a', 8)).toBe(0);
  await clock.advance(1_000);
  expect([limit.takeAll('a', 25), limit.takeAll('a', 1)]).toEqual([0, 1_600]);
});

it('keeps the bucket of an active caller while 100,000 other callers arrive', () => {
  const limit = createRateLimit(new VirtualClock(), 1);
  limit.take('busy', 1);
  for (let index = 0; index < 100_000; index++) {
    limit.take(`other-${index}`, 1);
    if (index % 1_000 === 0) expect(limit.take('busy', 1)).toBe(0);
  }
});
