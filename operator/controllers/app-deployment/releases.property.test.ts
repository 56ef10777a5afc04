import fc from 'fast-check';
import { test } from 'vitest';
import { cases } from '../../../test-harness/tier.ts';
import { ReleaseSimulation, scenario } from './testing/release-simulation.ts';

test('clients never return to an earlier version, no pod is overloaded, and no code serves before its gates have passed', () => {
  fc.assert(
    fc.property(scenario, (given) => new ReleaseSimulation(given).play(given.script)),
    { numRuns: cases(500) },
  );
});
