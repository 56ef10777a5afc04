import { median } from '../../hack/test/statistics/statistics.ts';
import { countText, ratiosText, tableText } from '../order-book/page.ts';
import {
  CONNECTIONS,
  type Measured,
  PACED_RATE,
  type Round,
  SECONDS,
  type TargetName,
  targetNames,
  targets,
} from './measure.ts';

type Figure = (measured: Measured) => number;

const peak: Figure = (measured) => measured.peak.perSecond;
const pacedCpu: Figure = ({ paced }) => paced.cpuMicros;
const pacedP50: Figure = ({ paced }) => paced.p50;
const idle: Figure = ({ idleMillicores }) => idleMillicores;

type Goal = readonly [title: string, figure: Figure, of: TargetName, to: TargetName, bound: '≥' | '≤', ratio: number];

const goals: readonly Goal[] = [
  ["Order book's peak, to etcd's JSON API", peak, 'book', 'etcd', '≥', 2],
  ["Order book's peak, to its leader Service", peak, 'book', 'leader', '≥', 0.85],
  [`CPU per request at ${PACED_RATE} per second, to etcd`, pacedCpu, 'book', 'etcd', '≤', 0.7],
  [`p50 at ${PACED_RATE} per second, to etcd`, pacedP50, 'book', 'etcd', '≤', 0.8],
  ['Idle CPU, to etcd', idle, 'book', 'etcd', '≤', 0.7],
  ['Peak with JWT, TLS and backups, to without', peak, 'secured', 'book', '≥', 0.75],
  ["Counter's peak, to etcd", peak, 'counter', 'etcd', '≥', 3],
];

export function peakText(rounds: readonly Round[], name: TargetName): string {
  return countText(median(rounds.map((round) => peak(round[name]))));
}

export function etcdSection(conditions: string, rounds: readonly Round[]): string {
  const figureRows = targetNames.map((name) => {
    const middle = (figure: Figure): number => median(rounds.map((round) => figure(round[name])));
    return [
      targets[name].title,
      peakText(rounds, name),
      countText(middle((measured) => measured.peak.cpuMicros)),
      countText(middle(pacedCpu)),
      middle(pacedP50).toFixed(1),
      countText(middle(({ paced }) => paced.p99)),
      countText(middle(idle)),
    ];
  });
  const goalRows = goals.map(([title, figure, of, to, bound, goal]) => {
    const ratios = rounds.map((round) => figure(round[of]) / figure(round[to]));
    const isMet = bound === '≥' ? median(ratios) >= goal : median(ratios) <= goal;
    return [title, `${bound} ${goal}`, ratiosText(ratios), isMet ? 'Yes' : 'No'];
  });
  return [
    conditions,
    `Each figure is the median of ${rounds.length} interleaved rounds of ${SECONDS} s, with ${CONNECTIONS} connections or concurrent gRPC calls.`,
    tableText(
      `| Three members | Peak, per second | CPU µs per request at the peak | At ${PACED_RATE} per second: CPU µs | p50 ms | p99 ms | Idle, millicores |`,
      '|---|--:|--:|--:|--:|--:|--:|',
      figureRows,
    ),
    tableText('| Ratio within a round | Target | Median (range) | Met |', '|---|--:|--:|---|', goalRows),
  ].join('\n\n');
}
