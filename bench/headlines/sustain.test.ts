import { expect, test } from 'vitest';
import { sustain, type Trial } from './sustain.ts';

/** Searches a server whose peak is 1,000 per second. `behavior` overrides the figures of an open loop. */
function search(behavior: (rate: number, seconds: number) => Partial<Trial>) {
  const good = { p50: 1, p99: 10, rejectedShare: 0, failed: 0 };
  const run = async (rate: number, seconds: number) => ({
    ...good,
    perSecond: rate || 1_000,
    ...(rate > 0 && behavior(rate, seconds)),
  });
  return sustain(run, 60, () => undefined);
}

test.each([
  ['is slow', { p99: 50 }],
  ['fails a request', { failed: 1 }],
  ['falls behind', { perSecond: 600 }],
])('a rate at which the server %s is not sustained', async (_, fault) => {
  expect(await search((rate) => (rate > 650 ? fault : {}))).toMatchObject({ rate: 570, peak: 1_000, p99: 10 });
});

test('a rate that holds only briefly is not sustained', async () => {
  expect((await search((rate, seconds) => (rate > 250 && seconds === 60 ? { p99: 80 } : {}))).rate).toBe(220);
});

test('the search ends if no rate holds', async () => {
  expect(await search(() => ({ p99: 80 }))).toMatchObject({ rate: 0, peak: 1_000, p99: 80 });
});

test('a trial that fails once is repeated', async () => {
  let trials = 0;
  expect((await search((rate) => (++trials === 1 || rate > 650 ? { p99: 80 } : {}))).rate).toBe(570);
});
