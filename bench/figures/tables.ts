import { table } from '../../hack/build/generate/markdown.ts';
import { median, spread } from '../../hack/test/statistics/statistics.ts';
import { type Command, catalog, type Measurement, type Results, type Samples } from './catalog.ts';

type Row = Measurement & { readonly samples: Samples | undefined };

const commands = Object.keys(catalog) as Command[];

function rowsOf(command: Command, results: Results): Row[] {
  const measurements = Object.entries<Measurement>(catalog[command]);
  return measurements.map(([name, measurement]) => ({ ...measurement, samples: results[command]?.samples[name] }));
}

function figure(value: number): string {
  return value.toLocaleString('en', { maximumSignificantDigits: 3 });
}

function withRange(values: readonly number[]): string {
  const { median: middle, min, max } = spread(values);
  return figure(min) === figure(max) ? figure(middle) : `${figure(middle)} (${figure(min)}–${figure(max)})`;
}

function targetText({ atLeast, atMost }: Measurement): string {
  if (atLeast !== undefined) return `≥ ${figure(atLeast)}`;
  return atMost === undefined ? '' : `≤ ${figure(atMost)}`;
}

function verdict({ atLeast, atMost }: Measurement, result: number): string {
  if (atLeast === undefined && atMost === undefined) return '';
  const isMet = result >= (atLeast ?? -Infinity) && result <= (atMost ?? Infinity);
  return isMet ? 'Met' : '**Missed**';
}

function cellsOf(row: Row): string[] {
  const { title, peer = '', samples } = row;
  if (samples === undefined) return [title, '', peer, '', targetText(row), 'Not measured'];
  const { ours, peer: theirs } = samples;
  if (theirs === undefined) return [title, withRange(ours), '', '', targetText(row), verdict(row, median(ours))];
  // Ratios are taken within a round, because the speed of the machine varies between rounds.
  const ratios = ours.map((value, round) => value / (theirs[round] ?? Number.NaN));
  const results = row.ratioOnly ? ['', peer] : [figure(median(ours)), `${peer}: ${figure(median(theirs))}`];
  return [title, ...results, withRange(ratios), targetText(row), verdict(row, median(ratios))];
}

/** Names the commit and the machine once if all commands share them, and otherwise for each command. */
function origins(results: Results): string {
  const groups = Map.groupBy(Object.entries(results), ([, run]) => `commit ${run.commit} on ${run.machine}`);
  const lines = Array.from(groups, ([origin, runs]) => {
    if (groups.size === 1) return `Measured at ${origin}.`;
    return `- Measured at ${origin}:\n${runs.map(([command]) => `  - \`make ${command}\``).join('\n')}`;
  });
  return lines.join('\n');
}

export function targetsTable(results: Results): string {
  const rows = commands.flatMap((command) => {
    const own = rowsOf(command, results);
    const rounds = own[0]?.samples?.ours.length ?? 0;
    const heading = `**\`make ${command}\`**${rounds > 1 ? `, ${rounds} rounds` : ''}`;
    return [[heading, '', '', '', '', ''], ...own.map(cellsOf)];
  });
  return [origins(results), '', ...table(['Measurement', 'Sluice', 'Peer', 'Ratio', 'Target', 'Verdict'], rows)].join(
    '\n',
  );
}

export function headlinesTable(results: Results): string {
  const rows = commands
    .flatMap((command) => rowsOf(command, results))
    .flatMap((row) => (row.headline === undefined ? [] : [[row.headline, ...cellsOf(row).slice(1, 3)]]));
  return table(['Measurement', 'Sluice', 'Peer in the same run'], rows).join('\n');
}
