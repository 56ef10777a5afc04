import { median } from '../../test-harness/statistics/statistics.ts';
import type { SamplesOf } from '../figures/catalog.ts';
import type { Pass } from './passes.ts';

/** Results of one process that ran one workload on one engine. */
export interface Trial {
  readonly engine: string;
  readonly round: number;
  readonly passes: readonly Pass[];
}

/** Display names of the engines that the performance targets refer to. */
export const names = {
  handedOver: 'Sluice, reports to a second thread',
  whole: 'Sluice',
  plain: 'Sluice, stripped',
  baseline: 'C++ `std::map`',
  bestOnNpm: 'orderbook-match-engine',
} as const;

/** Returns the messages per second of the median pass, because the first passes include JIT compilation. */
export function rateOf({ passes }: Trial): number {
  return median(passes.map(({ messages, seconds }) => messages / seconds));
}

/** Compares the engines by their worst workload in each round. */
export function engineSamples(trials: readonly Trial[]): SamplesOf<'bench-engine'> {
  const worstRates = (name: string): number[] => {
    const byRound = Map.groupBy(
      trials.filter(({ engine }) => engine === name),
      ({ round }) => round,
    );
    return Array.from(byRound.values(), (own) => Math.min(...own.map(rateOf)));
  };
  return {
    toNpm: { ours: worstRates(names.handedOver), peer: worstRates(names.bestOnNpm) },
    toCpp: { ours: worstRates(names.whole), peer: worstRates(names.baseline) },
    toStripped: { ours: worstRates(names.whole), peer: worstRates(names.plain) },
  };
}
