import { median } from '../../../test-harness/statistics/statistics.ts';
import type { Figures } from '../../load/recorder.ts';

/** Results of one load run against a newly started server. */
export interface BinaryTrial {
  readonly target: string;
  /** Commands per second of an open loop; 0 in a closed loop. */
  readonly rate: number;
  readonly figures: Figures;
  /** CPU seconds used by the server, including the warm-up. */
  readonly serverCpu: number;
}

export interface BinaryMeasured {
  readonly conditions: string;
  readonly trials: readonly BinaryTrial[];
  readonly rounds: number;
  readonly seconds: number;
  readonly connections: number;
  /** Commands in flight per connection in the closed loop. */
  readonly depth: number;
}

const NAMES: Readonly<Record<string, string>> = {
  echo: 'node:net echo (control)',
  port: 'port and sequencer only (control)',
  book: 'Sluice, durable',
  snapshots: 'Sluice, durable, while snapshots are written',
};

export function binarySection(measured: BinaryMeasured): string {
  const { conditions, trials, rounds, seconds, connections, depth } = measured;
  const groups = Map.groupBy(trials, ({ target, rate }) => `${target} ${rate}`);
  const rows = [...groups.values()].map((group) => {
    const [first] = group;
    const middle = (value: (trial: BinaryTrial) => number): number => median(group.map(value));
    const rate = first?.rate ?? 0;
    return [
      NAMES[first?.target ?? ''] ?? first?.target,
      rate === 0 ? `closed, ${connections} × ${depth} in flight` : `${rate}/s`,
      Math.round(middle(({ figures }) => figures.perSecond)),
      middle(({ figures }) => figures.p50).toFixed(2),
      middle(({ figures }) => figures.p99).toFixed(2),
      middle(({ figures }) => figures.p999).toFixed(2),
      middle(({ serverCpu, figures }) => (1e6 * serverCpu) / figures.total).toFixed(2),
      middle(({ figures }) => 100 * figures.loadCpu).toFixed(0),
      middle(({ figures }) => (100 * figures.rejected) / (figures.done + figures.rejected)).toFixed(1),
    ];
  });
  return [
    conditions,
    '',
    `Each figure is the median of ${rounds} interleaved rounds of ${seconds} s after a 2 s warm-up. Each round starts a new server, with the bundle and`,
    `environment of the image and all threads pinned to one core. The client runs on the other core and uses ${connections} TCP connections with one`,
    'account each. Of all commands, 50% are new orders, 40% cancel one of the latest 1,000 orders, and 10% modify one. Cancellations and',
    'modifications are rejected when the order is already filled or canceled. The open loop sends the scheduled commands every millisecond.',
    '',
    'Sluice runs with `--max-pending 20000` and acknowledges a command after `fdatasync`. The snapshot rows use `--snapshot-every 100000`,',
    'which at this load writes one snapshot per million commands on the same core. The echo control shows the cost of the kernel, `node:net`',
    'and the client. The second control adds the real binary port and sequencer, without a journal or matching.',
    '',
    '| Server | Load | Commands per second | p50 ms | p99 ms | p99.9 ms | CPU µs per command | Client CPU, % of a core | Rejected, % |',
    '|---|---|--:|--:|--:|--:|--:|--:|--:|',
    ...rows.map((row) => `| ${row.join(' | ')} |`),
  ].join('\n');
}
