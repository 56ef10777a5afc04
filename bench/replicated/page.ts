import { median } from '../../test-harness/statistics/statistics.ts';
import type { Samples, SamplesOf } from '../figures/catalog.ts';
import { countText, tableText } from '../order-book/report.ts';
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

export function etcdSamples(rounds: readonly Round[]): SamplesOf<'headlines ONLY=etcd'> {
  const compared = (figure: Figure, ours: TargetName, peer: TargetName): Samples => ({
    ours: rounds.map((round) => figure(round[ours])),
    peer: rounds.map((round) => figure(round[peer])),
  });
  return {
    peak: compared(peak, 'book', 'etcd'),
    peakToGrpc: compared(peak, 'book', 'grpc'),
    forwarding: compared(peak, 'book', 'leader'),
    secured: compared(peak, 'secured', 'book'),
    cpu: compared(pacedCpu, 'book', 'etcd'),
    latency: compared(pacedP50, 'book', 'etcd'),
    idle: compared(idle, 'book', 'etcd'),
    counter: compared(peak, 'counter', 'etcd'),
  };
}

export function etcdSection(conditions: string, rounds: readonly Round[]): string {
  const figureRows = targetNames.map((name) => {
    const middle = (figure: Figure): number => median(rounds.map((round) => figure(round[name])));
    return [
      targets[name].title,
      countText(middle(peak)),
      countText(middle((measured) => measured.peak.cpuMicros)),
      countText(middle(pacedCpu)),
      middle(pacedP50).toFixed(1),
      countText(middle(({ paced }) => paced.p99)),
      countText(middle(idle)),
    ];
  });
  return [
    conditions,
    `Each figure is the median of ${rounds.length} interleaved rounds of ${SECONDS} s, with ${CONNECTIONS} connections or concurrent gRPC calls.`,
    tableText(
      [
        'Three members',
        'Peak, per second',
        'CPU µs per request at the peak',
        `At ${PACED_RATE} per second: CPU µs`,
        'p50 ms',
        'p99 ms',
        'Idle, millicores',
      ],
      figureRows,
    ),
  ].join('\n\n');
}
