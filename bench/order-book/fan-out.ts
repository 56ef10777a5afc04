import { type Figures, WARM_UP_SECONDS } from '../load/recorder.ts';
import type { FanOutFigures, FanOutReaders } from './fan-out-readers.ts';
import { runBeside, startPinnedBook } from './pinned-book.ts';
import { conditionsLine, trialsTable } from './report.ts';
import type { RestLoad } from './rest/rest-orders.ts';

// Measures the cost of feed subscribers: sends durable orders at a constant rate while 0, 1 and 100 WebSocket clients
// subscribe to every change.

const rounds = Number(process.env.ROUNDS || 3);
const seconds = Number(process.env.SECONDS || 4);
const rate = Number(process.env.RATE || 2_000);
const counts = [0, 1, 100];

interface Trial {
  readonly setup: string;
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
  return { setup: `${count} subscribers`, orders, readers, bookCpu };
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
const table = trialsTable(trials, {
  'Order p50 ms': ({ orders }) => orders.p50,
  'Order p99 ms': ({ orders }) => orders.p99,
  'Server CPU, % of a core': ({ bookCpu }) => 100 * bookCpu,
  'Messages per second': ({ readers }) => readers?.messagesPerSecond,
  'MB/s': ({ readers }) => readers?.megabytesPerSecond,
  'Delivery p50 ms': ({ readers }) => readers?.p50,
  'Delivery p99 ms': ({ readers }) => readers?.p99,
  Dropped: ({ readers }) => readers?.dropped,
});
console.log(`${conditions}\n\n${table}`);
