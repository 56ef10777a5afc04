import { median } from '../../../test-harness/statistics/statistics.ts';
import { type Figures, WARM_UP_SECONDS } from '../../load/recorder.ts';

/** Results of one load run against a newly started server. */
export interface RestTrial {
  readonly target: string;
  readonly mix: string;
  /** Requests per second of an open loop; 0 in a closed loop. */
  readonly rate: number;
  readonly figures: Figures;
  /** CPU seconds used by the server, including the warm-up. */
  readonly serverCpu: number;
}

export interface RestMeasured {
  readonly conditions: string;
  readonly trials: readonly RestTrial[];
  readonly rounds: number;
  readonly seconds: number;
  readonly connections: number;
}

const NAMES: Readonly<Record<string, string>> = {
  'node:http': 'node:http, empty handler (control)',
  fastify: 'fastify, empty route (control)',
  sluice: 'Sluice, durable',
};

export function restSection({ conditions, trials, rounds, seconds, connections }: RestMeasured): string {
  const groups = Map.groupBy(trials, ({ target, mix, rate }) => [target, mix, rate].join(' '));
  const rows = [...groups.values()].map((group) => {
    const [first] = group;
    const middle = (value: (figures: Figures) => number): number => median(group.map(({ figures }) => value(figures)));
    const rate = first?.rate ?? 0;
    return [
      NAMES[first?.target ?? ''] ?? first?.target,
      first?.mix === 'flow' ? 'orders, cancellations, modifications' : 'new orders',
      rate === 0 ? 'closed' : `${rate}/s`,
      Math.round(middle(({ perSecond }) => perSecond)),
      middle(({ p50 }) => p50).toFixed(2),
      middle(({ p99 }) => p99).toFixed(2),
      Math.round(median(group.map(({ serverCpu, figures: { total } }) => (1e6 * serverCpu) / total))),
      middle(({ loadCpu }) => 100 * loadCpu).toFixed(0),
      group.reduce((sum, { figures }) => sum + figures.failed, 0),
    ];
  });
  return [
    conditions,
    '',
    `Each figure is the median of ${rounds} interleaved rounds of ${seconds} s after a warm-up of ${WARM_UP_SECONDS} s. Each round starts a new server, with the bundle and`,
    `environment of the image and all threads pinned to one core. The client runs on the other core and uses ${connections} keep-alive connections`,
    'over raw sockets. Sluice responds after `fdatasync`. The controls ignore the order and send a response of the same size.',
    '',
    'If an open loop exceeds the peak, requests queue up and their latency grows for as long as it lasts.',
    '',
    '| Server | Requests | Load | Per second | p50 ms | p99 ms | CPU µs per request | Client CPU, % of a core | Failed |',
    '|---|---|--:|--:|--:|--:|--:|--:|--:|',
    ...rows.map((row) => `| ${row.join(' | ')} |`),
  ].join('\n');
}
