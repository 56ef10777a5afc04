import { expect, test } from 'vitest';
import { LONG_TAG } from '../../../../test-harness/tier.ts';
import { runLifecycle } from '../testing/sites/campaign.ts';
import { shrink } from '../testing/sites/script.ts';

// The short form of `make campaign NAME=lifecycle`.

const seeds = (first: number, count: number) => Array.from({ length: count }, (_, index) => first + index);

async function breaksNoAssertion(seed: number) {
  expect((await runLifecycle(seed)).failures).toEqual([]);
}

test.for(seeds(0, 6))('seed %i breaks no assertion', breaksNoAssertion);

test.for(seeds(6, 206))('seed %i breaks no assertion', { tags: LONG_TAG }, breaksNoAssertion);

test('a seed gives the same trace each time', async () => {
  expect((await runLifecycle(1)).trace).toEqual((await runLifecycle(1)).trace);
});

test('a failing script shrinks to the steps that cause the failure', async () => {
  const steps = (['scale', 'demote', 'hibernate', 'promote'] as const).map(
    (action) => ({ action, at: 'primary', waitS: 1 }) as const,
  );
  const setup = { replicas: 3, storageClass: 'fixed', publishes: true };
  const shortest = await shrink({ setup, steps }, async (script) =>
    ['demote', 'promote'].every((needed) => script.steps.some(({ action }) => action === needed)),
  );
  expect(shortest).toEqual({ setup: { ...setup, replicas: 1, publishes: false }, steps: [steps[1], steps[3]] });
});
