import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { findInversions } from '../load/checkers.ts';
import { faultPlans } from '../testing/fault-plans.ts';
import { schedules } from '../testing/schedules.ts';
import { type Fault, simulate } from '../testing/simulation.ts';
import { verdictOn } from '../testing/verdict.ts';
import * as core from './allocator.ts';

describe('the allocator under faults, in virtual time', () => {
  it.each(['Strict', 'Unique', 'Confirmed'] as const)(
    '%s: no schedule gives a number twice or breaks the promised order',
    (ordering) => {
      let answered = 0;
      fc.assert(
        fc.property(fc.integer(), faultPlans, (seed, faults) => {
          const answers = simulate({ core, ordering, seed, faults });
          answered += answers.length;
          expect(verdictOn(answers, ordering)).toBeUndefined();
        }),
        { numRuns: schedules.ofCore },
      );
      // Safety alone would be easy: nobody gets a number.
      expect(answered / schedules.ofCore).toBeGreaterThan(300);
    },
    600_000,
  );

  it('Confirmed keeps the order whatever clocks say; Strict would not', () => {
    const verdict = (ordering: core.Ordering, seed: number, faults: readonly Fault[]): string | undefined =>
      verdictOn(simulate({ core, ordering, seed, faults, wildClocks: true }), ordering);
    // Of a ledger that is restored, only the status of the resource can tell, and that is asked when a lease runs out.
    const honest = faultPlans.map((all) => all.filter(({ kind }) => kind !== 'rollback' && kind !== 'recreate'));
    fc.assert(
      fc.property(fc.integer(), honest, (seed, faults) => {
        expect(verdict('Confirmed', seed, faults)).toBeUndefined();
      }),
      { numRuns: schedules.ofCore },
    );
    expect(Array.from({ length: 50 }, (_, seed) => verdict('Strict', seed, [])).some(Boolean)).toBe(true);
  }, 600_000);

  it('a store that forgets a renewal costs Strict its order for less than a lease, and Confirmed nothing', () => {
    // The first renewal is due at 500 ms. It is undone before anybody has read it, and its author is cut off.
    const faults: Fault[] = [
      { at: 530, kind: 'rollback', process: 0, ms: 0 },
      { at: 530, kind: 'partition', process: 1, ms: 3_000 },
    ];
    const inversionsOf = (ordering: core.Ordering) =>
      Array.from({ length: 100 }, (_, seed) => {
        const answers = simulate({ core, ordering, seed, faults, flawless: true });
        expect(verdictOn(answers, ordering)).toBeUndefined();
        return findInversions(answers);
      }).flat();
    expect(inversionsOf('Strict')).not.toEqual([]);
    expect(inversionsOf('Confirmed')).toEqual([]);
  });

  it('a holder does not go on from an old copy that hides a take-over', () => {
    // The first rollback undoes renewals, so another process takes over early. The second undoes that, while the first holder still has its lease.
    const faults: Fault[] = [
      { at: 4_311, kind: 'rollback', process: 0, ms: 10 },
      { at: 2_132, kind: 'deafness', process: 0, ms: 1_024 },
      { at: 2_053, kind: 'crash', process: 1, ms: 4_064 },
      { at: 3_133, kind: 'partition', process: 2, ms: 211 },
      { at: 4_071, kind: 'rollback', process: 0, ms: 10 },
      { at: 100, kind: 'wallClock', process: 0, ms: 10 },
      { at: 2_524, kind: 'partition', process: 1, ms: 977 },
    ];
    expect(verdictOn(simulate({ core, ordering: 'Strict', seed: 6_279_347, faults }), 'Strict')).toBeUndefined();
  });

  it('Unique: what clean stops left over is given once, also when the ledger is restored from a backup', () => {
    const kinds = ['stop', 'stop', 'rollback'] as const;
    fc.assert(
      fc.property(fc.integer(), faultPlans, (seed, plan) => {
        const faults = plan.map((fault) => ({ ...fault, kind: kinds[fault.ms % kinds.length] ?? fault.kind }));
        expect(verdictOn(simulate({ core, ordering: 'Unique', seed, faults }), 'Unique')).toBeUndefined();
      }),
      { numRuns: schedules.ofCore },
    );
  }, 600_000);

  it('is exact where doubles are not, and stops at 2^63 − 1', () => {
    for (const start of [2n ** 53n - 60n, 2n ** 63n - 300n]) {
      for (const ordering of ['Strict', 'Unique'] as const) {
        const answers = simulate({ core, ordering, seed: 7, faults: [], start, step: 7n });
        expect(verdictOn(answers, ordering)).toBeUndefined();
        expect(answers.every(({ value }) => value >= start && value < 2n ** 63n && (value - start) % 7n === 0n)).toBe(
          true,
        );
        expect(answers.length).toBeGreaterThan(20);
      }
    }
  });

  it('gives every number exactly once, without a gap, when all stops are clean', () => {
    const faults = [2_000, 5_000, 9_000, 12_000].map((at, process) => ({ at, kind: 'stop' as const, process, ms: 10 }));
    for (let seed = 1; seed <= 20; seed += 1) {
      const answers = simulate({ core, ordering: 'Strict', seed, faults, flawless: true });
      const values = answers.map(({ value }) => Number(value)).sort((a, b) => a - b);
      expect(values).toEqual(values.map((_, index) => index + 1));
      expect(new Set(answers.map(({ epoch }) => epoch)).size).toBeGreaterThan(1);
    }
  });
});
