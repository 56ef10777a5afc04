import { median, spread } from '../../hack/test/statistics/statistics.ts';
import { countText, ratiosText, tableText } from '../order-book/page.ts';
import type { Round } from '../replicated/measure.ts';
import { peakText } from '../replicated/page.ts';
import { LOWEST_SHARE, MAX_P99_MS, type Sustained, TRIALS } from './sustain.ts';

const rateTitles = {
  rest: 'REST commands, one standalone member',
  binary: 'Binary commands, one standalone member',
  binaryOfThree: 'Binary commands, three standalone members',
  counter: 'Unique numbers, one per HTTP request with a JWT, standalone',
} as const;
type RateName = keyof typeof rateTitles;

export interface Headlines {
  readonly conditions: string;
  readonly seconds: number;
  readonly rates: Readonly<Record<RateName, Sustained>>;
  /** The p99 with snapshots relative to without, for each round. */
  readonly snapshots: Readonly<Record<'one' | 'three', readonly number[]>>;
  /** The interruptions in milliseconds, for each type of leader change. */
  readonly leaderChanges: Readonly<Record<'transfer' | 'kill' | 'hang', readonly number[]>>;
  /** The comparison with etcd. It is missing in a run without a cluster, and so is `rollouts`. */
  readonly replicated?: readonly Round[];
  readonly rollouts?: Readonly<Record<'rollouts' | 'requests' | 'failed', number>>;
}

const percent = (share: number): string => `${(100 * share).toFixed(0)}%`;
const secondsOf = (ms: readonly number[]): string => `${(median(ms) / 1_000).toFixed(2)} s`;

function measured(rates: Headlines['rates']): (Sustained & { readonly title: string })[] {
  return Object.entries(rateTitles).map(([name, title]) => ({ ...rates[name as RateName], title }));
}

export function readmeSection({ rates, leaderChanges, replicated, rollouts }: Headlines): string {
  const rows = measured(rates).map(({ title, rate, rejectedShare, peak }) => {
    const result =
      rate > 0
        ? `${countText(rate)} per second`
        : `No rate met the latency limit; the peak is ${countText(peak)} per second`;
    return [title, `${result}${rejectedShare > 0 ? `, ${percent(rejectedShare)} rejected` : ''}`];
  });
  if (replicated !== undefined)
    rows.unshift([
      'Peak of new REST orders, three members on kind',
      `${peakText(replicated, 'book')} per second; ${peakText(replicated, 'secured')} with JWT, TLS and backups. Three etcd members: ${peakText(replicated, 'etcd')} over JSON, ${peakText(replicated, 'grpc')} over gRPC`,
    ]);
  if (rollouts !== undefined)
    rows.unshift([
      `Failed requests during ${rollouts.rollouts} rollouts on kind`,
      `${countText(rollouts.failed)} of ${countText(rollouts.requests)}`,
    ]);
  const { kill, hang } = leaderChanges;
  rows.push([
    'Order book failover, standalone',
    `${secondsOf(kill)} if the Raft leader is killed, ${secondsOf(hang)} if it hangs`,
  ]);
  return tableText('| Measurement | Result |', '|---|---|', rows);
}

export function targetsSection({ conditions, seconds, rates, snapshots, leaderChanges, rollouts }: Headlines): string {
  const rateRows = measured(rates).map(({ title, rate, p50, p99, rejectedShare, peak }) => [
    title,
    rate > 0 ? countText(rate) : 'None',
    p50.toFixed(1),
    p99.toFixed(1),
    percent(rejectedShare),
    countText(peak),
  ]);
  const changeTitles = {
    transfer: 'The leader transfers leadership',
    kill: "The leader's Raft sidecar is killed",
    hang: "The leader's Raft sidecar hangs, as after a node failure",
  };
  const changeRows = Object.entries(leaderChanges).map(([name, ms]) => [
    changeTitles[name as keyof typeof changeTitles],
    ...[ms.length, median(ms), spread(ms).max].map(countText),
  ]);
  const atMost = (title: string, goal: number, values: readonly number[]): string[] => [
    title,
    `≤ ${goal}`,
    ratiosText(values),
    median(values) <= goal ? 'Yes' : 'No',
  ];
  return [
    conditions,
    `Each sustained rate held for ${seconds} s in an open loop, with a p99 below ${MAX_P99_MS} ms and no failed request. The search bisects the range from ${percent(LOWEST_SHARE)} to 100% of the peak in ${TRIALS} trials. If none holds, the latencies are those of the lowest rate.`,
    tableText(
      '| Load | Sustained, per second | p50 ms | p99 ms | Rejected | Peak, per second |',
      '|---|--:|--:|--:|--:|--:|',
      rateRows,
    ),
    tableText('| Leader change | Times | Median interruption, ms | Maximum, ms |', '|---|--:|--:|--:|', changeRows),
    rollouts === undefined
      ? 'This run used `ONLY=standalone`, which omits the measurements on kind.'
      : `During ${rollouts.rollouts} rollouts, ${countText(rollouts.failed)} of ${countText(rollouts.requests)} requests failed.`,
    tableText('| Measurement | Target | Median (range) | Met |', '|---|--:|--:|---|', [
      atMost('p99 at half load with snapshots, relative to without, one member', 2, snapshots.one),
      atMost('The same, three members', 2, snapshots.three),
      atMost(
        'Interruption when the leader hangs, in seconds',
        0.5,
        leaderChanges.hang.map((ms) => ms / 1_000),
      ),
    ]),
  ].join('\n\n');
}
