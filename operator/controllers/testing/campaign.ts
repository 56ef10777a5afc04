import { type KindName, kindNames } from '@sluice/api';
import { baselineOf, converges, type Played, type Verdict } from '@sluice/runtime/testing';
import { hostileScenarioOf, scenarioOf } from './scenarios/kinds-under-test.ts';

/** Number of consecutive seeds that run the same scenario and share its fault-free baseline run. */
const RUNS_PER_SCENARIO = 10;

/** Returns the scenario that a seed runs. */
export function scenarioOfSeed(seed: number): { readonly kind: KindName; readonly number: number } {
  const block = Math.floor(seed / RUNS_PER_SCENARIO);
  return { kind: kindNames[block % kindNames.length] ?? 'AppDeployment', number: Math.floor(block / kindNames.length) };
}

/**
 * Reports whether the seed's run includes hostile resources. Seeds that have found bugs must keep running the same
 * scenario.
 */
function isHostile(seed: number): boolean {
  return [3, 8].includes(seed % 10);
}

/** Returns the first `count` seeds, starting at `first`, whose scenario tests one of the `wanted` kinds. */
export function seedsFrom(first: number, count: number, wanted: readonly KindName[] = kindNames): number[] {
  const seeds: number[] = [];
  for (let seed = first; seeds.length < count; seed++) {
    if (wanted.includes(scenarioOfSeed(seed).kind)) seeds.push(seed);
  }
  return seeds;
}

/**
 * Returns a function that runs one seed at a time. Consecutive seeds of the same scenario reuse its baseline and run
 * faster.
 */
export function createCampaign(): (seed: number) => Promise<Verdict> {
  let last: { readonly name: string; readonly baseline: Played } | undefined;
  return async (seed) => {
    const { kind, number } = scenarioOfSeed(seed);
    const scenario = scenarioOf(kind, number);
    if (last?.name !== scenario.name) last = { name: scenario.name, baseline: await baselineOf(scenario) };
    return converges(isHostile(seed) ? hostileScenarioOf(kind, number, seed) : scenario, seed, last.baseline);
  };
}
