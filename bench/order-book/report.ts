import { loadavg } from 'node:os';
import { table } from '../../hack/build/generate/markdown.ts';
import { spread } from '../../test-harness/statistics/statistics.ts';
import { conditions } from '../runtime/results.ts';
import { randomReadNs } from './random-reads.ts';

/**
 * Returns the environment description that starts every report. Call it before the benchmark, so that the load average
 * excludes the benchmark itself.
 */
export async function conditionsLine(): Promise<string> {
  const { date, commit, machine, version } = await conditions(process.version);
  const load = loadavg()
    .map((average) => average.toFixed(1))
    .join(', ');
  const [near, far] = [8, 64].map((megabytes) => Math.round(randomReadNs(megabytes * 2 ** 20)));
  return `Environment: ${machine}; Node ${version}; commit ${commit}; ${date.slice(0, 16)}Z; load average at the start ${load}; random memory read ${near} ns in 8 MiB, ${far} ns in 64 MiB.`;
}

/** Formats the median and range of `ratios`, such as `0.41 (0.34 to 0.45)`. */
export function ratiosText(ratios: readonly number[]): string {
  const { median, min, max } = spread(ratios);
  return `${median.toFixed(2)} (${min.toFixed(2)} to ${max.toFixed(2)})`;
}

export function countText(value: number): string {
  return Math.round(value).toLocaleString('en');
}

export function tableText(head: readonly string[], rows: readonly (readonly string[])[]): string {
  return table(head, rows).join('\n');
}
