import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { generateLoad } from './pacer.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/**
 * Runs a second of warm-up and one more second. `respondsAt` maps the time of a request to the time of its response,
 * both in milliseconds since the start.
 */
async function play(rate: number, lanes: number, respondsAt: (ms: number) => number) {
  const start = performance.now();
  const figures = generateLoad({ rate, seconds: 1, warmUpSeconds: 1 }, lanes, () => {
    const ms = performance.now() - start;
    return new Promise((resolve) => setTimeout(() => resolve('done'), respondsAt(ms) - ms));
  });
  await vi.runAllTimersAsync();
  return figures;
}

it('includes the wait for the next timer and excludes the warm-up', async () => {
  const { perSecond, p50, p99 } = await play(2_000, 500, (ms) => ms + (ms < 500 ? 100 : 2));
  expect(perSecond).toBeCloseTo(2_000, -1);
  expect(p50).toBeCloseTo(2.25, 0);
  expect(p99).toBeCloseTo(2.5, 1);
});

it.for([4, 500])('counts a stall for every request that was due during it, with %i lanes', async (lanes) => {
  const { perSecond, p99, done } = await play(1_000, lanes, (ms) => (ms < 1_800 ? ms + 2 : Math.max(ms, 2_500)));
  expect(done).toBe(1_000);
  expect(perSecond).toBeCloseTo(800, -1);
  // The tenth request of the stall was due at 1,810 ms.
  expect(p99).toBeCloseTo(690, -1);
});

it('drops the backlog of the warm-up', async () => {
  const { p99 } = await play(100, 1, (ms) => Math.max(ms + 9, 1_000));
  expect(p99).toBeCloseTo(9, 1);
});

it('keeps one request in flight per lane in a closed loop', async () => {
  expect(await play(0, 4, (ms) => ms + 10)).toMatchObject({ perSecond: 400, total: 800, p50: expect.closeTo(10, 1) });
});

it.for([0, 100])('rejects when a request does, at rate %i', async (rate) => {
  const load = generateLoad({ rate, seconds: 1 }, 2, () => Promise.reject(new Error('no member leads')));
  await Promise.all([expect(load).rejects.toThrow('no member leads'), vi.runAllTimersAsync()]);
});
