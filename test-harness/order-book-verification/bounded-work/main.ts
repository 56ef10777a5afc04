/** Runs the most expensive commands against a book under a 256 MB heap, replays them, and prints one JSON line. */
import { integer } from '@sluice/kit';
import { Command } from 'commander';
import { MAX_QUANTITY } from '../../../workloads/order-book/matching/book.ts';
import type { Scale } from './episodes.ts';
import { runExtremes } from './run-extremes.ts';

const { seed, ...scale } = new Command('bounded-work')
  .option(
    '--seed <number>',
    'random seed that determines the order and parameters of the scenarios',
    integer(0, 2 ** 32 - 1),
    1,
  )
  .option('--orders <number>', 'maximum number of open orders in the order book', integer(2_000, 250_000), 250_000)
  .option(
    '--rest-orders <number>',
    'number of orders in the scenarios that use the REST API',
    integer(2, 250_000),
    20_000,
  )
  .option(
    '--accounts <number>',
    'number of accounts that exhaust their iceberg and fill-or-kill stop limits',
    integer(1, 5),
    5,
  )
  .option(
    '--iceberg-lots <number>',
    'number of lots that a single order fills against iceberg orders',
    integer(1, MAX_QUANTITY),
    MAX_QUANTITY,
  )
  .parse()
  .opts<Scale & { seed: number }>();
const report = await runExtremes(seed, scale);
console.log(JSON.stringify(report));
process.exitCode = report.sameState ? 0 : 1;
