import { expect, it } from 'vitest';
import { engineSamples, names, type Trial } from './engine-samples.ts';

function trial(round: number, ...seconds: number[]): Trial {
  return {
    engine: names.whole,
    round,
    passes: seconds.map((one) => ({ messages: 1_000_000, seconds: one, fills: 3 })),
  };
}

it('records the median pass of the worst workload in each round', () => {
  const { toCpp } = engineSamples([trial(1, 0.1), trial(1, 2, 0.5, 0.5), trial(2, 0.25)]);
  expect(toCpp.ours).toEqual([2_000_000, 4_000_000]);
});
