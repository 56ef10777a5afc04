import { median } from '../../test-harness/statistics/statistics.ts';

export const APIS = ['order-book', 'sequence-counter'] as const;
export type Api = (typeof APIS)[number];

const MEASURES = ['throughput', 'p50', 'p99'] as const;
type Measure = (typeof MEASURES)[number];
export type Figures = Readonly<Record<Measure, number>>;

/** Requests per second and latencies in milliseconds, measured within seconds of each other. */
export type Round = Readonly<Record<Api | 'control', Figures>>;
/** The figures of each API, divided by those of the control. */
export type Ratios = Readonly<Record<Api, Figures>>;

export interface Comparison {
  readonly api: Api;
  readonly measure: Measure;
  readonly baseline: number;
  readonly current: number;
  readonly isRegression: boolean;
}

/** The factor by which a ratio may be worse than its baseline. Tail latency varies the most between runs. */
const TOLERANCE: Figures = { throughput: 1.33, p50: 1.5, p99: 3 };

/** Returns the median of the ratios within each round, so that a change of machine speed between rounds cancels out. */
export function ratiosOf(rounds: readonly Round[]): Ratios {
  const figuresOf = (api: Api): Figures => {
    const ratio = (measure: Measure): number =>
      Number(median(rounds.map((round) => round[api][measure] / round.control[measure])).toPrecision(3));
    return { throughput: ratio('throughput'), p50: ratio('p50'), p99: ratio('p99') };
  };
  return { 'order-book': figuresOf('order-book'), 'sequence-counter': figuresOf('sequence-counter') };
}

/** Compares every ratio with its baseline. A ratio that is not a number counts as a regression. */
export function compare(stored: Ratios, measured: Ratios): Comparison[] {
  return APIS.flatMap((api) =>
    MEASURES.map((measure) => {
      const [baseline, current] = [stored[api][measure], measured[api][measure]];
      const worseBy = measure === 'throughput' ? baseline / current : current / baseline;
      return { api, measure, baseline, current, isRegression: !(worseBy <= TOLERANCE[measure]) };
    }),
  );
}

/** Formats comparisons as a Markdown table. */
export function comparisonTable(comparisons: readonly Comparison[]): string {
  const rows = comparisons.map(({ api, measure, baseline, current, isRegression }) => {
    const percent = Math.round(100 * (current / baseline - 1));
    return `| ${api} | ${measure} | ${baseline} | ${current} | ${percent > 0 ? '+' : ''}${percent}% | ${isRegression ? '**regression**' : 'ok'} |`;
  });
  return [
    '| API | Ratio to the control | Baseline | This run | Change | Result |',
    '|---|---|---|---|---|---|',
    ...rows,
  ].join('\n');
}
