import { byTier } from '../../../hack/test/tier.ts';

const ofCore = Number(process.env.SLUICE_SCHEDULES ?? byTier({ short: 500, long: 1_500 }));

/** How many schedules each property plays. One with the real driver and its promises takes twenty times as long as one of the pure core. */
export const schedules = { ofCore, withDriver: Math.max(100, Math.ceil(ofCore / 20)) } as const;
