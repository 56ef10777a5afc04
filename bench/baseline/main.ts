/** Compares API throughput and latency with the stored baseline. See bench/baseline/README.md. */
import { readFile, writeFile } from 'node:fs/promises';
import { cpus } from 'node:os';
import { conditionsLine } from '../order-book/report.ts';
import { compare, comparisonTable, type Ratios, ratiosOf } from './compare.ts';
import { measureRounds } from './measure.ts';

interface Baseline {
  readonly cpu: string;
  readonly environment: string;
  readonly rounds: number;
  readonly ratios: Ratios;
}

const FILE = new URL('baseline.json', import.meta.url);

/** Prints the comparison as Markdown and returns the exit code. */
function report(stored: Baseline, current: Baseline): number {
  const comparisons = compare(stored.ratios, current.ratios);
  console.log(
    `${comparisonTable(comparisons)}\n\n- Baseline. ${stored.environment}\n- This run. ${current.environment}`,
  );
  if (!comparisons.some(({ isRegression }) => isRegression)) return 0;
  if (stored.cpu === current.cpu) return 1;
  console.log(
    '\nThe baseline is from another CPU, so regressions do not fail this run. Record one with `make baseline RECORD=1`.',
  );
  return 0;
}

const rounds = Number(process.env.ROUNDS || 5);
if (!Number.isInteger(rounds) || rounds < 1) {
  console.error(`ROUNDS must be a positive whole number, not "${process.env.ROUNDS}".`);
  process.exit(2);
}
const current: Baseline = {
  cpu: `${cpus().length} × ${cpus()[0]?.model}`,
  environment: await conditionsLine(),
  rounds,
  ratios: ratiosOf(await measureRounds(rounds, console.error)),
};
if (process.env.RECORD === '1') {
  await writeFile(FILE, `${JSON.stringify(current, undefined, 2)}\n`);
  console.log(`Recorded bench/baseline/baseline.json: ${JSON.stringify(current.ratios)}`);
} else {
  process.exitCode = report(JSON.parse(await readFile(FILE, 'utf8')) as Baseline, current);
}
