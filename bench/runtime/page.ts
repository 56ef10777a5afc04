import { median, spread } from '../../test-harness/statistics/statistics.ts';
import type { Samples, SamplesOf } from '../figures/catalog.ts';
import { type OperatorName, operatorNames } from './operators.ts';
import type { Conditions, Results, Trials } from './results.ts';

const titles: Readonly<Record<OperatorName, string>> = {
  sluice: '**@sluice/runtime** (TypeScript)',
  'controller-runtime': 'controller-runtime (Go)',
  'java-operator-sdk': 'java-operator-sdk (Java)',
  kopf: 'kopf (Python)',
};

/** Renders all results as Markdown tables. */
export function runtimeTables(results: Results): string {
  const sizes = new Set(Object.values(results).flatMap(({ trials }) => Object.keys(trials).map(Number)));
  const bySize = [...sizes].sort((a, b) => a - b).map((size) => trialTable(results, size));
  return [...bySize, idleTable(results)].filter((table) => table !== '').join('\n\n');
}

export function trialTable(results: Results, size: number): string {
  const reference = results['controller-runtime']?.trials[size];
  const referenceSeconds = reference === undefined ? Number.NaN : middle(reference, 'readySeconds');
  const measured: Trials[] = [];
  const rows = operatorNames.flatMap((name) => {
    const trials = results[name]?.trials[size];
    if (trials === undefined) return [];
    measured.push(trials);
    const { rounds, failures, version } = trials;
    if (rounds.length === 0) return [[titles[name], version, `failed: ${failures.join('; ')}`, ...Array(7).fill('')]];
    const seconds = range(trials, 'readySeconds', 1);
    const ratio = fixed(middle(trials, 'readySeconds') / referenceSeconds, 2);
    const failed = failures.length === 0 ? '' : ` (${failures.length} rounds failed)`;
    return [
      [
        titles[name],
        version,
        seconds + failed,
        ratio,
        fixed(middle(trials, 'callsPerResource'), 2),
        range(trials, 'pacedP50Ms', 1),
        range(trials, 'pacedP99Ms', 1),
        range(trials, 'cpuSeconds', 1),
        fixed(middle(trials, 'startRssMb'), 0),
        range(trials, 'peakRssMb', 0),
      ],
    ];
  });
  if (rows.length === 0) return '';
  const count = Math.max(...measured.map(({ rounds }) => rounds.length));
  const head = [
    'runtime',
    'version',
    'all Ready, s',
    '× Go',
    'requests per resource',
    'p50, ms',
    'p99, ms',
    'CPU, s',
    'RSS at start, MB',
    'peak RSS, MB',
  ];
  const title = `### ${size.toLocaleString('en')} resources, ${count === 1 ? 'one round' : `${count} rounds`}`;
  return [title, table(head, rows), conditionsOf(measured)].join('\n\n');
}

export function idleTable(results: Results): string {
  const measured: Conditions[] = [];
  let title = '';
  const rows = operatorNames.flatMap((name) => {
    const idle = results[name]?.idle;
    if (idle === undefined) return [];
    measured.push(idle);
    const { resources, seconds, rssMb, writes, reads, cpuSeconds } = idle.figures;
    title = `### ${seconds / 60} idle minutes with ${resources.toLocaleString('en')} resources`;
    return [[titles[name], idle.version, fixed(rssMb, 0), String(writes), String(reads), fixed(cpuSeconds, 2)]];
  });
  if (rows.length === 0) return '';
  return [
    title,
    table(['runtime', 'version', 'RSS, MB', 'writes', 'reads', 'CPU, s'], rows),
    conditionsOf(measured),
  ].join('\n\n');
}

type NumberKey = {
  [K in keyof Trials['rounds'][number]]: Trials['rounds'][number][K] extends number ? K : never;
}[keyof Trials['rounds'][number]];

function middle({ rounds }: Trials, key: NumberKey): number {
  return median(rounds.map((round) => round[key]));
}

/** Formats the median, followed by the range if there is more than one round. */
function range({ rounds }: Trials, key: NumberKey, digits: number): string {
  const { median: half, min, max } = spread(rounds.map((round) => round[key]));
  if (rounds.length === 1) return fixed(half, digits);
  return `${fixed(half, digits)} (${fixed(min, digits)}–${fixed(max, digits)})`;
}

function fixed(value: number, digits: number): string {
  return Number.isFinite(value) ? value.toFixed(digits) : '';
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  const rule = head.map((_, index) => (index < 2 ? '---' : '---:'));
  return [line(head), line(rule), ...rows.map(line)].join('\n');
}

function conditionsOf(measured: readonly Conditions[]): string {
  const [first] = measured;
  if (first === undefined) return '';
  const dates = [...new Set(measured.map(({ date }) => date.slice(0, 10)))].sort().join(', ');
  const commits = [...new Set(measured.map(({ commit }) => commit))].join(', ');
  return `Measured ${dates} at ${commits} on ${first.machine}.`;
}

/** Returns the samples with 1,000 resources. Results from before the time `since` belong to another run, and are omitted. */
export function runtimeSamples(results: Results, since: string): SamplesOf<'bench-runtime'> {
  const current = <T extends Conditions>(result: T | undefined): T[] =>
    result !== undefined && result.date >= since ? [result] : [];
  const valuesOf = (name: OperatorName, key: NumberKey): number[] =>
    current(results[name]?.trials[1_000]).flatMap(({ rounds }) => rounds.map((round) => round[key]));
  const compared = (key: NumberKey, peer: OperatorName): Samples => ({
    ours: valuesOf('sluice', key),
    peer: valuesOf(peer, key),
  });
  const idle = current(results.sluice?.idle);
  return {
    ready: compared('readySeconds', 'controller-runtime'),
    readyToJava: compared('readySeconds', 'java-operator-sdk'),
    readyToKopf: compared('readySeconds', 'kopf'),
    memory: compared('peakRssMb', 'controller-runtime'),
    memoryToJava: compared('peakRssMb', 'java-operator-sdk'),
    memoryToKopf: compared('peakRssMb', 'kopf'),
    idleMemory: { ours: idle.map(({ figures }) => figures.rssMb) },
    idleWrites: { ours: idle.map(({ figures }) => figures.writes) },
  };
}
