import { median } from '../../test-harness/statistics/statistics.ts';
import { type Figures, WARM_UP_SECONDS } from '../load/recorder.ts';
import type { FanOutFigures, FanOutReaders } from './fan-out-readers.ts';
import { runBeside, startPinnedBook } from './pinned-book.ts';
import { conditionsLine } from './report.ts';
import type { RestLoad } from './rest/rest-orders.ts';

// Measures the cost of feed subscribers: sends durable orders at a constant rate while 0, 1 and 100 WebSocket clients
// subscribe to every change.

const rounds = Number(process.env.ROUNDS || 3);
const seconds = Number(process.env.SECONDS || 4);
const rate = Number(process.env.RATE || 2_000);
const counts = [0, 1, 100];

interface Trial {
  readonly count: number;
  readonly orders: Figures;
  /** The combined results of the WebSocket subscribers. Undefined in the trial without subscribers. */
  readonly readers: FanOutFigures | undefined;
  /** Fraction of its core that the order book used, including the warm-up. */
  readonly bookCpu: number;
}

async function measure(count: number, seed: number): Promise<Trial> {
  const book = await startPinnedBook();
  const { port } = book;
  const load: RestLoad = { port, connections: 32, seconds, rate, mix: 'flow', seed };
  const following: FanOutReaders = { port, count, seconds, warmUpSeconds: WARM_UP_SECONDS };
  const before = book.cpuSeconds();
  const [orders, readers] = await Promise.all([
    runBeside<Figures>('rest/rest-load.ts', load),
    count === 0 ? undefined : runBeside<FanOutFigures>('fan-out-readers.ts', following),
  ]);
  const bookCpu = (book.cpuSeconds() - before) / (seconds + WARM_UP_SECONDS);
  await book.stop();
  return { count, orders, readers, bookCpu };
}

function section(conditions: string, trials: readonly Trial[]): string {
  const rows = counts.map((count) => {
    const group = trials.filter((trial) => trial.count === count);
    const middle = (value: (trial: Trial) => number): number => median(group.map(value));
    const ofReaders = (value: (readers: FanOutFigures) => number, digits: number): string =>
      count === 0 ? '-' : middle(({ readers }) => (readers === undefined ? 0 : value(readers))).toFixed(digits);
    return [
      count,
      middle(({ orders }) => orders.p50).toFixed(2),
      middle(({ orders }) => orders.p99).toFixed(2),
      middle(({ bookCpu }) => 100 * bookCpu).toFixed(0),
      ofReaders(({ messagesPerSecond }) => messagesPerSecond, 0),
      ofReaders(({ megabytesPerSecond }) => megabytesPerSecond, 1),
      ofReaders(({ p50 }) => p50, 0),
      ofReaders(({ p99 }) => p99, 0),
      group.reduce((sum, { readers }) => sum + (readers?.dropped ?? 0), 0),
    ];
  });
  return [
    conditions,
    '',
    `Each figure is the median of ${rounds} interleaved rounds of ${seconds} s after a ${WARM_UP_SECONDS} s warm-up. Each round starts a new order book from the bundle of`,
    `the image, with all threads pinned to one core. The client and all subscribers run on the other core. The client sends ${rate} durable`,
    'orders, cancellations and modifications per second in an open loop. Subscribers follow the `level2` channel, which publishes every change',
    'after its group commit. Delivery latency runs from the flush in the order book to receipt by the subscriber, in whole milliseconds.',
    '',
    'The CPU figures include V8 compilation, because the process has just started. CPU usage does not indicate spare capacity: at a low rate',
    'each order pays for a group commit and two thread switches, while at a high rate many orders share them.',
    '',
    '| Subscribers | Order p50 ms | p99 ms | Server CPU, % of a core | Messages per second | MB/s | Delivery p50 ms | p99 ms | Dropped |',
    '|--:|--:|--:|--:|--:|--:|--:|--:|--:|',
    ...rows.map((row) => `| ${row.join(' | ')} |`),
  ].join('\n');
}

const conditions = await conditionsLine();
const trials: Trial[] = [];
for (let round = 1; round <= rounds; round++) {
  for (const count of counts) {
    const trial = await measure(count, round);
    trials.push(trial);
    console.error(`round ${round} ${count} readers: ${JSON.stringify(trial)}`);
  }
}
const text = section(conditions, trials);
console.log(text);
