/** Runs the most expensive commands against a book under a 256 MB heap, replays them, and prints one JSON line. */
import { integer } from '@sluice/kit';
import { Command } from 'commander';
import { FULL_SCALE } from './episodes.ts';
import { runExtremes } from './run-extremes.ts';

const { seed } = new Command('bounded-work')
  .option(
    '--seed <number>',
    'random seed that determines the order and parameters of the scenarios',
    integer(0, 2 ** 32 - 1),
    1,
  )
  .parse()
  .opts<{ seed: number }>();
const report = await runExtremes(seed, FULL_SCALE);
console.log(JSON.stringify(report));
process.exitCode = report.sameState ? 0 : 1;
