import { median } from '../../test-harness/statistics/statistics.ts';
import type { SamplesOf } from '../figures/catalog.ts';
import type { Pass } from './passes.ts';

/** Results of one process that ran one workload on one engine. */
export interface Trial {
  readonly engine: { readonly name: string; readonly origin: string };
  readonly workload: string;
  readonly round: number;
  readonly passes: readonly Pass[];
}

export interface Measured {
  readonly trials: readonly Trial[];
  readonly rounds: number;
  /** Describes the machine, commit and time of the run. */
  readonly conditions: string;
  readonly loadAtEnd: number;
}

/** Display names of the engines that the performance targets refer to. */
export const names = {
  handedOver: 'Sluice, reports to a second thread',
  whole: 'Sluice',
  plain: 'Sluice, stripped',
  baseline: 'C++ `std::map`',
  bestOnNpm: 'orderbook-match-engine',
} as const;

/** Throughput across rounds, in million messages per second. */
interface Figure {
  readonly median: number;
  readonly lowest: number;
  readonly highest: number;
}

interface Row {
  readonly name: string;
  readonly origin: string;
  readonly figures: readonly Figure[];
  readonly remark: string;
}

/**
 * Summarizes an engine's throughput across rounds. Each round replays the workload several times and counts as the
 * median of those passes, because the first passes include JIT compilation.
 */
function figureOf(trials: readonly Trial[]): Figure {
  const rates = trials.map(({ passes }) =>
    median(passes.map(({ messages, seconds }) => messages / seconds / 1_000_000)),
  );
  return { median: median(rates), lowest: Math.min(...rates), highest: Math.max(...rates) };
}

function worstOf({ figures }: Row): number {
  return Math.min(...figures.map((figure) => figure.median));
}

function rowsOf(trials: readonly Trial[], workloads: readonly string[]): Row[] {
  const engines = new Map(trials.map(({ engine }) => [engine.name, engine.origin]));
  const expected = new Map(
    trials.filter(({ engine }) => engine.name === names.whole).map(({ workload, passes }) => [workload, passes[0]]),
  );
  return [...engines].map(([name, origin]) => {
    const own = trials.filter((trial) => trial.engine.name === name);
    const figures = workloads.map((workload) => figureOf(own.filter((trial) => trial.workload === workload)));
    return { name, origin, figures, remark: remark(own, expected) };
  });
}

/**
 * Describes how an engine's trade count compares with Sluice's on the workloads it completed. A different count means
 * different behavior.
 */
function remark(trials: readonly Trial[], expected: ReadonlyMap<string, Pass | undefined>): string {
  const whole = trials.filter(({ workload, passes }) => passes[0]?.messages === expected.get(workload)?.messages);
  if (whole.length === 0) return 'timed out';
  const isCut = whole.length < trials.length ? 'timed out on some workloads; ' : '';
  const differs = whole.some(({ workload, passes }) => passes[0]?.fills !== expected.get(workload)?.fills);
  return `${isCut}${differs ? 'different trades' : 'same trades'}`;
}

/** Compares the engines by their worst workload in each round. */
export function engineSamples(trials: readonly Trial[]): SamplesOf<'bench-engine'> {
  const worstRates = (name: string): number[] => {
    const byRound = Map.groupBy(
      trials.filter(({ engine }) => engine.name === name),
      ({ round }) => round,
    );
    return Array.from(byRound.values(), (own) => 1e6 * figureOf(own).lowest);
  };
  return {
    toNpm: { ours: worstRates(names.handedOver), peer: worstRates(names.bestOnNpm) },
    toCpp: { ours: worstRates(names.whole), peer: worstRates(names.baseline) },
    toStripped: { ours: worstRates(names.whole), peer: worstRates(names.plain) },
  };
}

function cell({ median: middle, lowest, highest }: Figure): string {
  return `${middle.toFixed(2)} (${lowest.toFixed(2)}–${highest.toFixed(2)})`;
}

/** Renders the engine comparison section as Markdown. */
export function engineSection({ trials, rounds, conditions, loadAtEnd }: Measured): string {
  const workloads = [...new Set(trials.map(({ workload }) => workload))];
  const rows = rowsOf(trials, workloads);
  return [
    `${conditions} Load average at the end: ${loadAtEnd.toFixed(1)}, of which the benchmark itself causes 1 to 2.`,
    '',
    `The table shows million messages per second as the median of ${rounds} interleaved rounds (lowest–highest). In each round, every engine`,
    'runs every workload in a separate process. The process replays the workload into an empty order book for two seconds, in at most',
    'seven passes, and a pass times out after three seconds. The result of a round is the median of its passes.',
    '',
    `| Engine | ${workloads.join(' | ')} | Worst | Remarks |`,
    `| --- | ${workloads.map(() => '--: | ').join('')}--: | --- |`,
    ...rows.map((row) => {
      const remarks = [row.origin, row.remark].filter((part) => part !== '').join('; ');
      return `| ${[row.name, ...row.figures.map(cell), worstOf(row).toFixed(2), remarks].join(' | ')} |`;
    }),
    '',
    '- *Reports to a second thread* is what `make oracle` measures: another thread reads every report before the clock stops. It runs from source,',
    '  and the other Sluice rows from a bundle.',
    '- *Stripped* is the same engine without owners, trading phases, price bands, stop orders, icebergs and linked orders',
    '  (`bench/order-book/engines/plain-book.ts`). The difference is the cost of those features. A test checks that both produce the same reports.',
    '- Sluice and the C++ engine write 32 bytes per report into a reused buffer, and read it. orderbook-match-engine returns objects, which are counted',
    '  and discarded.',
    '- orderbook-match-engine supports neither modifications nor immediate orders, so each becomes a cancellation and an order.',
    '- Engines that time out are slower at the end of a workload than at its start, so their figures are optimistic.',
    '',
  ].join('\n');
}
