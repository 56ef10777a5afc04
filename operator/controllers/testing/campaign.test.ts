import { FAULT_CLASSES, type FaultClass, type Verdict } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { createCampaign, scenarioOfSeed, seedsFrom } from './campaign.ts';

/** For a quick look while writing; `make campaign` plays more. */
const RUNS = 100;

test(`${RUNS} runs under faults end as without them`, async () => {
  const play = createCampaign();
  const verdicts: Verdict[] = [];
  for (const seed of seedsFrom(0, RUNS)) verdicts.push(await play(seed));
  const failed = verdicts.filter(({ failures }) => failures.length > 0);
  expect(failed.map(({ seed, scenario, failures }) => `SEED=${seed} ${scenario}: ${failures.join('; ')}`)).toEqual([]);
  // A campaign in which a fault never struck would prove nothing about it.
  const injected = (fault: FaultClass) => verdicts.reduce((sum, { faults }) => sum + (faults[fault] ?? 0), 0);
  expect(FAULT_CLASSES.filter((fault) => injected(fault) < 5)).toEqual([]);
  expect(new Set(seedsFrom(0, RUNS).map((seed) => scenarioOfSeed(seed).kind)).size).toBe(3);
}, 300_000); // On a machine that does nothing else it takes half a minute.

// 11: a ledger that is released after its counter; 30: pods released before their drain is counted; 41: a Lease deleted
// under a replica that still ran; 171: children made anew for a book that was gone; 276: a pod counted twice; 729: a status of
// the leader before that came late; 737: a ledger before its counter was held; 1059: a Service of a revision that was gone;
// 1257: a child given to the book before; 1460: a book that lost its volume; 1839: pods taken for an old spec; 4386: pods let
// go for an app that the cache did not show yet; 5324: a ledger that nobody release; 5671: pods released for a status that was
// replaced; 5792: a size that was decided on an older cache than it was written on; 7740: a Service of an earlier revision that
// was gone, made again; 31396: Leases deleted for an old spec.
const known = [11, 30, 41, 171, 276, 729, 737, 1059, 1257, 1460, 1839, 4386, 5324, 5671, 5792, 7740, 31_396];
test.each(known)('the run that finds a known mistake: SEED=%i', async (seed) => {
  expect((await createCampaign()(seed)).failures).toEqual([]);
});

// Under names of each kind, before the resource is made and in the middle of a run.
test.each([90, 100, 110, 180, 190, 200, 210, 220, 230])('a run beside strangers: SEED=%i', async (seed) => {
  const { failures, trace } = await createCampaign()(seed);
  expect(failures).toEqual([]);
  expect(trace.some((line) => line.includes('a stranger takes'))).toBe(true);
});

// Each with other poisons, among a resource of each kind.
test.each([3, 8, 13, 28, 43])(
  'a run among hostile resources: SEED=%i',
  async (seed) => {
    const { failures, trace } = await createCampaign()(seed);
    expect(failures).toEqual([]);
    expect(trace.some((line) => line.includes('hostile create'))).toBe(true);
  },
  120_000,
);

test('a seed plays the same run again, to the last byte', async () => {
  for (const seed of [3, 14, 25]) {
    const [first, again] = [await createCampaign()(seed), await createCampaign()(seed)];
    expect(again.digest).toBe(first.digest);
    expect(again.trace).toEqual(first.trace);
    expect(Object.keys(first.faults)).not.toEqual([]);
  }
}, 120_000);
