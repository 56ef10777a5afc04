import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { byTier } from '../../../hack/test/tier.ts';
import { countDuplicates, countMissing, findInversions } from '../load/checkers.ts';
import { GaplessWorld } from '../testing/gapless-world.ts';
import { schedules } from '../testing/schedules.ts';

/** All requests were answered, with the numbers from 1 on, and none was smaller than one that had been answered before. */
function expectNoGap({ answers, open }: GaplessWorld): void {
  expect(open).toBe(0);
  expect(countDuplicates(answers)).toBe(0);
  expect(answers.some(({ value }) => value === 1n)).toBe(true);
  expect(countMissing(answers)).toBe(0);
  expect(findInversions(answers)).toEqual([]);
}

describe('numbers without gaps', () => {
  it('leave none, whichever process dies and whatever answer of the database is lost', async () => {
    const faults = fc.record({
      seed: fc.integer(),
      loss: fc.constantFrom(0, 0.02, 0.3),
      kills: fc.array(fc.record({ after: fc.integer({ min: 0, max: 2_000 }), replica: fc.nat(2) }), { maxLength: 6 }),
      failsOver: fc.boolean(),
    });
    let answered = 0;
    const runs = schedules.withDriver;
    await fc.assert(
      fc.asyncProperty(faults, async ({ seed, loss, kills, failsOver }) => {
        const world = new GaplessWorld(seed);
        world.loss = loss;
        await world.clock.advance(2_500);
        for (const { after, replica } of kills) {
          await world.clock.advance(after);
          world.kill(replica);
        }
        // To a standby that has all of it.
        if (failsOver) world.failOver(0);
        await world.clock.advance(3_000);
        await world.finish();
        expectNoGap(world);
        answered += world.answers.length;
      }),
      { numRuns: runs },
    );
    expect(answered / runs).toBeGreaterThan(300);
  }, 600_000);

  it('stop when the database has forgotten some, and go on above them when somebody says so', async () => {
    for (const lostMs of [20, 400]) {
      for (let seed = 1; seed <= byTier({ short: 2, long: 5 }); seed++) {
        const world = new GaplessWorld(seed);
        await world.clock.advance(4_000 + seed * 37);
        const before = world.answers.length;
        expect(before).toBeGreaterThan(100);
        world.failOver(lostMs);
        await world.clock.advance(4_000);
        expect([lostMs, seed, countDuplicates(world.answers)]).toEqual([lostMs, seed, 0]);
        if (world.rejected.has('SLUICE_LEDGER_REGRESSED')) {
          const stoppedAt = world.answers.length;
          await world.clock.advance(3_000);
          expect(world.answers).toHaveLength(stoppedAt);
          world.raise();
        }
        await world.clock.advance(3_000);
        await world.finish();
        expect(world.open).toBe(0);
        expect(countDuplicates(world.answers)).toBe(0);
        expect(findInversions(world.answers)).toEqual([]);
      }
    }
  }, 120_000);

  it('wait while the database is away, and reject what waits too long', async () => {
    const world = new GaplessWorld(3);
    await world.clock.advance(3_000);
    world.isCut = true;
    await world.clock.advance(6_000);
    expect(world.rejected).toEqual(new Set(['SLUICE_NO_NUMBERS']));
    world.isCut = false;
    await world.finish();
    expectNoGap(world);
  });
});
