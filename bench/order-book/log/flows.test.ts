import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { RECORD_BYTES } from '../../../workloads/order-book/exchange/record.ts';
import { openLoop } from './flows.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** One second at 10,000 commands, behind the warm-up. `answersAt`: by the time of a write. Both are ms since the start. */
async function play(answersAt: (ms: number) => number) {
  const start = performance.now();
  let commands = 0;
  const write = (batch: Buffer): Promise<void> => {
    commands += batch.length / RECORD_BYTES;
    const ms = performance.now() - start;
    return new Promise((resolve) => setTimeout(resolve, answersAt(ms) - ms));
  };
  const figures = openLoop({ write }, 10_000, 1);
  await vi.runAllTimersAsync();
  return { ...(await figures), commands };
}

it('counts the wait for the next batch, and leaves the warm-up out', async () => {
  const { perSecond, p50, p99 } = await play((ms) => ms + (ms < 500 ? 100 : 2));
  expect(perSecond).toBeCloseTo(10_000, -1);
  expect(p50).toBeCloseTo(2.5, 0);
  expect(p99).toBeLessThanOrEqual(3);
});

it('goes on sending to a log that stands still, and waits for those answers', async () => {
  const { perSecond, p99, commands } = await play((ms) => (ms < 1_800 ? ms + 2 : 2_500));
  expect(commands).toBeCloseTo(20_000, -1);
  expect(perSecond).toBeCloseTo(8_000, -2);
  expect(p99).toBeCloseTo(690, -1);
});

it('ends with a write that fails', async () => {
  const write = (): Promise<void> => Promise.reject(new Error('no member leads'));
  await Promise.all([
    expect(openLoop({ write }, 10_000, 1)).rejects.toThrow('no member leads'),
    vi.runAllTimersAsync(),
  ]);
});
