/** The program of the client's pod. It searches for the sustained rate of `LOAD`, and prints each trial and the result. */
import { type RestLoad, runRestLoad } from '../../order-book/rest/rest-orders.ts';
import { type RunTrial, type Sustained, sustain, trialOf } from '../sustain.ts';

export type PodLoad = Omit<RestLoad, 'rate' | 'seed'>;

export interface ClientLine {
  readonly progress: string;
  readonly result?: Sustained;
}

/** In the first trial, the client, the leader and its followers all compile their code on the same cores. */
const FIRST_WARM_UP_SECONDS = 20;

const load = JSON.parse(process.env.LOAD ?? '') as PodLoad;
const print = (line: ClientLine): void => console.log(JSON.stringify(line));
let trials = 0;
const run: RunTrial = async (rate, seconds) => {
  const warmUpSeconds = ++trials === 1 ? FIRST_WARM_UP_SECONDS : 3;
  return trialOf(await runRestLoad({ ...load, rate, seconds, seed: trials, warmUpSeconds }));
};
print({ progress: 'warming up' });
print({ progress: 'done', result: await sustain(run, load.seconds, (progress) => print({ progress })) });
