import { median } from '../../../hack/test/statistics/statistics.ts';
import type { Latency } from '../../load/recorder.ts';

export interface JournalFigures {
  readonly conditions: string;
  /** Commands per second in each round. */
  readonly rates: readonly number[];
  readonly halfLoad: number;
  readonly seconds: number;
  /** Latency at half load in each round, in milliseconds. `control` measures the same loop without an order book. */
  readonly latencies: readonly Latency[];
  /** Latency at 250,000 commands per second. */
  readonly calm: Latency;
  readonly control: Latency;
  readonly thread: Latency;
  readonly disk: Latency;
  readonly whileSnapshot: Latency;
  readonly recovery: { readonly seconds: number; readonly open: number; readonly sequence: number };
}

const millions = (rate: number): string => (rate / 1e6).toFixed(2);

export function journalSection(figures: JournalFigures): string {
  const { conditions, rates, halfLoad, seconds, latencies, calm, control, thread, disk, whileSnapshot, recovery } =
    figures;
  const row = (name: string, { p50, p99, p999, max }: Latency): string =>
    `| ${name} | ${[p50, p99, p999, max].map((value) => value.toFixed(2)).join(' | ')} |`;
  return [
    conditions,
    '',
    'The benchmark submits 40-byte command records in process, using the bundle and environment of the image. Each command is written to',
    'the file journal with `fdatasync` before it is acknowledged. The order book holds 100,000 resting orders in four symbols for 64 accounts.',
    'Of every 100 commands, 48 are new limit orders, 48 cancel the oldest order of an account by client order ID, and 4 are immediate orders',
    'that trade. Generating the commands is not timed, and their results are not checked.',
    '',
    'The snapshot row writes snapshots back to back, without the usual 30 s pause. The last three rows are controls. The writer thread',
    'syncs each batch, or all waiting batches together, and is a lower bound for any journal that runs in a thread. The disk row writes and',
    'syncs the same bytes on the same schedule in a separate process.',
    '',
    `**${millions(median(rates))} million commands per second**, median of ${rates.length} rounds of two million (${rates.map(millions).join(', ')}).`,
    '',
    `Latency in ms from the scheduled time of a batch of 256 commands to its acknowledgement, at half load (${millions(halfLoad)} million per second, ${seconds} s per round):`,
    '',
    '| | p50 | p99 | p99.9 | max |',
    '|---|--:|--:|--:|--:|',
    ...latencies.map((latency, index) => row(`round ${index + 1}`, latency)),
    row('while snapshots are written', whileSnapshot),
    row('at 250,000 commands per second', calm),
    row('load generator only', control),
    row('writer thread only', thread),
    row('disk only, zero-filled file', disk),
    '',
    `Startup from a snapshot of one million resting orders, followed by a journal of ten million commands: **${recovery.seconds.toFixed(2)} s** (${recovery.open} open orders, last sequence number ${recovery.sequence}).`,
    '',
  ].join('\n');
}
