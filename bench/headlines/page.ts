import { median, spread } from '../../hack/test/statistics/statistics.ts';
import { ratiosText } from '../order-book/page.ts';
import { LOWEST_SHARE, MAX_P99_MS, type Sustained, TRIALS } from './sustain.ts';

const rateTitles = {
  secured: 'REST commands on kind: three members, JWT, TLS and backups',
  control: 'Control: an empty fastify route on kind, without TLS',
  rest: 'REST commands, one standalone member',
  binary: 'Binary commands, one standalone member',
  binaryOfThree: 'Binary commands, three standalone members',
  counter: 'Unique numbers, one per HTTP request with a JWT, standalone',
} as const;
type RateName = keyof typeof rateTitles;

export interface Headlines {
  readonly conditions: string;
  readonly seconds: number;
  /** `secured` and `control` are missing in a run without a cluster, and so is `rollouts`. */
  readonly rates: Readonly<Partial<Record<RateName, Sustained>>>;
  /** The p99 with snapshots relative to without, for each round. */
  readonly snapshots: Readonly<Record<'one' | 'three', readonly number[]>>;
  /** The interruptions in milliseconds, for each type of leader change. */
  readonly leaderChanges: Readonly<Record<'transfer' | 'kill' | 'hang', readonly number[]>>;
  readonly rollouts?: Readonly<Record<'rollouts' | 'requests' | 'failed', number>>;
}

const count = (value: number): string => Math.round(value).toLocaleString('en');
const percent = (share: number): string => `${(100 * share).toFixed(0)}%`;
const secondsOf = (ms: readonly number[]): string => `${(median(ms) / 1_000).toFixed(2)} s`;
const table = (head: string, rule: string, rows: readonly (readonly string[])[]): string =>
  [head, rule, ...rows.map((cells) => `| ${cells.join(' | ')} |`)].join('\n');

function measured(rates: Headlines['rates']): (Sustained & { readonly name: string; readonly title: string })[] {
  return Object.entries(rateTitles).flatMap(([name, title]) => {
    const figures = rates[name as RateName];
    return figures === undefined ? [] : [{ ...figures, name, title }];
  });
}

export function readmeSection({ rates, leaderChanges, rollouts }: Headlines): string {
  const rows = measured(rates)
    .filter(({ name }) => name !== 'control')
    .map(({ title, rate, rejectedShare, peak }) => {
      const result =
        rate > 0 ? `${count(rate)} per second` : `No rate met the latency limit; the peak is ${count(peak)} per second`;
      return [title, `${result}${rejectedShare > 0 ? `, ${percent(rejectedShare)} rejected` : ''}`];
    });
  if (rollouts !== undefined)
    rows.unshift([
      `Failed requests during ${rollouts.rollouts} rollouts on kind`,
      `${count(rollouts.failed)} of ${count(rollouts.requests)}`,
    ]);
  const { kill, hang } = leaderChanges;
  rows.push([
    'Order book failover, standalone',
    `${secondsOf(kill)} if the Raft leader is killed, ${secondsOf(hang)} if it hangs`,
  ]);
  return table('| Measurement | Result |', '|---|---|', rows);
}

export function targetsSection({ conditions, seconds, rates, snapshots, leaderChanges, rollouts }: Headlines): string {
  const rateRows = measured(rates).map(({ title, rate, p50, p99, rejectedShare, peak }) => [
    title,
    rate > 0 ? count(rate) : 'None',
    p50.toFixed(1),
    p99.toFixed(1),
    percent(rejectedShare),
    count(peak),
  ]);
  const changeTitles = {
    transfer: 'The leader transfers leadership',
    kill: "The leader's Raft sidecar is killed",
    hang: "The leader's Raft sidecar hangs, as after a node failure",
  };
  const changeRows = Object.entries(leaderChanges).map(([name, ms]) => [
    changeTitles[name as keyof typeof changeTitles],
    ...[ms.length, median(ms), spread(ms).max].map(count),
  ]);
  const atMost = (title: string, goal: number, values: readonly number[]): string[] => [
    title,
    `≤ ${goal}`,
    ratiosText(values),
    median(values) <= goal ? 'Yes' : 'No',
  ];
  const secured = rates.secured && rates.control && rates.secured.rate / rates.control.rate;
  return [
    conditions,
    `Each sustained rate held for ${seconds} s in an open loop, with a p99 below ${MAX_P99_MS} ms and no failed request. The search bisects the range from ${percent(LOWEST_SHARE)} to 100% of the peak in ${TRIALS} trials. If none holds, the latencies are those of the lowest rate.`,
    table(
      '| Load | Sustained, per second | p50 ms | p99 ms | Rejected | Peak, per second |',
      '|---|--:|--:|--:|--:|--:|',
      rateRows,
    ),
    table('| Leader change | Times | Median interruption, ms | Maximum, ms |', '|---|--:|--:|--:|', changeRows),
    rollouts === undefined
      ? 'This run used `ONLY=standalone`, which omits the measurements on kind.'
      : `During ${rollouts.rollouts} rollouts, ${count(rollouts.failed)} of ${count(rollouts.requests)} requests failed.`,
    table('| Measurement | Target | Median (range) | Met |', '|---|--:|--:|---|', [
      atMost('p99 at half load with snapshots, relative to without, one member', 2, snapshots.one),
      atMost('The same, three members', 2, snapshots.three),
      atMost(
        'Interruption when the leader hangs, in seconds',
        0.5,
        leaderChanges.hang.map((ms) => ms / 1_000),
      ),
      [
        'Sustained REST commands on kind, relative to the empty route',
        '≥ 0.5',
        ...(secured === undefined ? ['Not measured', ''] : [secured.toFixed(2), secured >= 0.5 ? 'Yes' : 'No']),
      ],
    ]),
  ].join('\n\n');
}
