import { byTier, cases } from '../../../test-harness/tier.ts';

const ofCore = Number(process.env.SLUICE_SCHEDULES ?? byTier({ short: 300, long: 1_500 }));

/**
 * How many schedules each property test runs. A schedule with the real, asynchronous driver takes twenty times as long
 * as one with only the pure core.
 */
export const schedules = { ofCore, withDriver: Math.max(cases(100), Math.ceil(ofCore / 20)) } as const;
