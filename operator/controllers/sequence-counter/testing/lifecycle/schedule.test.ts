import { describe, expect, it } from 'vitest';
import { byTier } from '../../../../../test-harness/tier.ts';
import { runSchedule } from './schedule.ts';

const seeds = Number(process.env.SLUICE_LIFECYCLES ?? byTier({ short: 20, long: 400 }));

describe('the random life of a SequenceCounter', () => {
  it(
    'breaks no promise, and the remedy of every stop leads back to Ready',
    async () => {
      const violations: string[] = [];
      let responses = 0;
      for (let seed = 1; seed <= seeds; seed++) {
        const outcome = await runSchedule(seed);
        responses += outcome.responses;
        if (outcome.violation !== undefined) violations.push(`Seed ${seed}: ${outcome.violation}`);
      }
      expect(violations).toEqual([]);
      expect(responses / seeds).toBeGreaterThan(50);
    },
    60_000 + seeds * 3_000,
  );

  it('is determined by its seed', async () => {
    const traces: string[][] = [[], []];
    for (const trace of traces) await runSchedule(25, (line) => trace.push(line));
    expect(traces[0]).toEqual(traces[1]);
  }, 60_000);
});
