import fc from 'fast-check';
import { test } from 'vitest';
import { cases } from '../../../test-harness/tier.ts';
import { ReleaseSimulation, scenario } from './testing/release-simulation.ts';

test('whatever a user does, no request fails or returns to an earlier version, no pod is overloaded, no code precedes its gates, and autoscaling is unaffected', () => {
  fc.assert(
    fc.property(scenario, (given) => new ReleaseSimulation(given).play()),
    { numRuns: cases(500) },
  );
});
