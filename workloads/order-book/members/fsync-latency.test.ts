import { expect, test } from 'vitest';
import { FsyncLatency } from './fsync-latency.ts';

/** A number of seconds, and the writes and the milliseconds of writing in each. */
type Phase = [seconds: number, writes: number, ms: number];
const healthy: Phase = [30, 200, 400];

test.for<[string, Phase[], number | undefined]>([
  ['a healthy disk', [healthy], 2],
  ['a stall of five seconds', [healthy, [5, 0, 1_000]], 2],
  ['a few slow writes after many fast ones', [healthy, [11, 4, 1_000]], 250],
  ['a hung disk', [healthy, [11, 0, 1_000]], 1_000],
  ['an idle book', [healthy, [20, 0, 0]], undefined],
  ['a restarted sidecar', [healthy, [1, -6_000, -12_000], [20, 1, 3]], 3],
])('the latency of %s', ([, phases, expected]) => {
  const latency = new FsyncLatency();
  const totals = { writes: 0, writeMicros: 0 };
  let nowMs = 0;
  for (const [seconds, writes, ms] of phases) {
    for (let second = 0; second < seconds; second++) {
      totals.writes += writes;
      totals.writeMicros += ms * 1_000;
      nowMs += 1_000;
      latency.observe(totals, nowMs);
    }
  }
  expect(latency.medianMs).toBe(expected);
});
