import { loadavg } from 'node:os';
import { table } from '../../hack/build/generate/markdown.ts';
import { origin } from '../figures/origin.ts';
import { withRange } from '../figures/tables.ts';

/**
 * Returns the environment description that starts every report. Call it before the benchmark, so that the load average
 * excludes the benchmark itself.
 */
export async function conditionsLine(): Promise<string> {
  const { commit, machine } = await origin();
  const date = new Date().toISOString().slice(0, 16);
  const load = loadavg()
    .map((average) => average.toFixed(1))
    .join(', ');
  return `Environment: ${machine}; Node ${process.version}; commit ${commit}; ${date}Z; load average at the start ${load}.`;
}

type Columns<Trial> = Readonly<Record<string, (trial: Trial) => number | undefined>>;

/**
 * Renders a Markdown table with one row for each setup. A cell has the median and the range of that setup's trials. It
 * is empty if its column does not apply to them.
 */
export function trialsTable<Trial extends { readonly setup: string }>(
  trials: readonly Trial[],
  columns: Columns<Trial>,
): string {
  const bySetup = Map.groupBy(trials, ({ setup }) => setup);
  const rows = Array.from(bySetup, ([setup, own]) => {
    const values = Object.values(columns).map((column) => own.flatMap((trial) => column(trial) ?? []));
    return [setup, ...values.map((cell) => (cell.length === 0 ? '' : withRange(cell)))];
  });
  return table(['Setup', ...Object.keys(columns)], rows).join('\n');
}

/**
 * Measures every setup once in each round, and prints the report. Every other round runs in reverse, so that a change
 * in the machine's speed does not favor one setup. Returns the results of each setup.
 */
export async function compareSetups<Result extends object>(
  setups: Readonly<Record<string, () => Promise<Result>>>,
  rounds: number,
  columns: Columns<Result>,
): Promise<Partial<Record<string, Result[]>>> {
  const conditions = await conditionsLine();
  const entries = Object.entries(setups);
  const trials: (Result & { readonly setup: string })[] = [];
  for (let round = 1; round <= rounds; round++) {
    for (const [setup, measure] of round % 2 === 0 ? entries.toReversed() : entries) {
      trials.push({ setup, ...(await measure()) });
      console.error(`round ${round} of ${rounds}: ${JSON.stringify(trials.at(-1))}`);
    }
  }
  console.log(`${conditions}\n\n${trialsTable(trials, columns)}`);
  return Object.groupBy(trials, ({ setup }) => setup);
}
