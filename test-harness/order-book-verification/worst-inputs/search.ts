import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { seededRandom } from '@sluice/runtime/testing';
import { HEAP_MB } from '../bounded-work/limited-book.ts';
import { CONTROL, type Input, mutate } from './inputs.ts';
import type { Costs } from './trial.ts';

export interface Trial extends Costs {
  readonly input: Input;
}

const GOALS = ['commandMs', 'replayMs', 'memoryMiB'] as const;
export type Worst = Record<(typeof GOALS)[number], Trial>;

/** Measures one input in a new process, so that its peak memory is its own. */
export async function runTrial(input: Input, size: number, maxPortions?: number): Promise<Trial> {
  const program = fileURLToPath(new URL('./trial.ts', import.meta.url));
  const args = [
    `--max-old-space-size=${HEAP_MB}`,
    '--max-semi-space-size=4',
    program,
    JSON.stringify([input, size, ...(maxPortions ? [maxPortions] : [])]),
  ];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  return { input, ...(JSON.parse(stdout) as Costs) };
}

/** Draws a quarter of the trials at random, and then climbs from the worst input of each goal in turn. */
export async function search(seed: number, trials: number, measure: (input: Input) => Promise<Trial>): Promise<Worst> {
  const random = seededRandom(seed);
  const first = await measure(mutate(CONTROL, random, 1));
  const worst: Worst = { commandMs: first, replayMs: first, memoryMiB: first };
  for (let number = 1; number < trials; number++) {
    const { input } = worst[GOALS[number % GOALS.length] ?? 'commandMs'];
    const trial = await measure(mutate(input, random, 4 * number < trials ? 1 : 0.3));
    for (const goal of GOALS) if (trial[goal] > worst[goal][goal]) worst[goal] = trial;
  }
  return worst;
}
