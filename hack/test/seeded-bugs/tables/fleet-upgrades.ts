import type { SeededBug } from '../seeded-bug.ts';

const fleet = 'operator/controllers/fleet-upgrade';
const simulation = {
  file: 'operator/controllers/fleet-upgrade/testing/simulation.test.ts',
  test: 'random fleets are upgraded without breaking a rule, through halts, pauses and operator restarts',
};

export const fleetUpgradeBugs: readonly SeededBug[] = [
  {
    name: 'a FleetUpgrade starts the next wave without the soak time',
    guarantee: 'rollouts',
    file: `${fleet}/waves.ts`,
    edits: [['!mayAdvance || nowMs < endMs', '!mayAdvance']],
    caughtBy: simulation,
  },
  {
    name: 'a halted FleetUpgrade continues when the resource recovers',
    guarantee: 'rollouts',
    file: `${fleet}/assess.ts`,
    edits: [['resume === status?.observedResume ? status?.failure : undefined', 'undefined']],
    caughtBy: {
      file: `${fleet}/plan.test.ts`,
      test: 'the health gate > a resource that does not become ready halts the upgrade until it is resumed',
    },
  },
];
