/**
 * Runs random lives of a SequenceCounter. Prints each failed seed and one line of JSON, and exits with 1 if a seed failed.
 * `--trace` prints what happens in each schedule.
 */
import { parseArgs } from 'node:util';
import { countOf } from '../../../../../test-harness/flags.ts';
import { runSchedule } from './schedule.ts';

const PROGRESS_SEEDS = 100;

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: '100' },
    first: { type: 'string', default: '1' },
    trace: { type: 'boolean', default: false },
  },
});
const seeds = countOf('seeds', values.seeds, 1_000_000);
const first = countOf('first', values.first, 1_000_000_000);

const totals = { failed: 0, responses: 0, virtualMs: 0 };
const remedies: Record<string, number> = {};
for (let done = 1; done <= seeds; done++) {
  const seed = first + done - 1;
  const outcome = await runSchedule(seed, values.trace ? console.log : undefined);
  totals.responses += outcome.responses;
  totals.virtualMs += outcome.virtualMs;
  for (const remedy of outcome.remedies) remedies[remedy] = (remedies[remedy] ?? 0) + 1;
  if (outcome.violation !== undefined) {
    totals.failed += 1;
    console.log(`Seed ${seed} (${outcome.steps.join(', ')}): ${outcome.violation}`);
  }
  if (done % PROGRESS_SEEDS === 0) console.error(`${done} of ${seeds} seeds, ${totals.failed} failed`);
}

const { user, system } = process.cpuUsage();
console.log(
  JSON.stringify({
    first,
    seeds,
    failed: totals.failed,
    responses: totals.responses,
    remedies,
    virtualSecondsPerSeed: Math.round(totals.virtualMs / 1_000 / seeds),
    cpuMsPerSeed: Math.round((user + system) / 1_000 / seeds),
    peakRssMb: Math.round(process.resourceUsage().maxRSS / 1_024),
  }),
);
process.exitCode = totals.failed === 0 ? 0 : 1;
