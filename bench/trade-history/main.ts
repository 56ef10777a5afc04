// `make bench-history`: measures how the trade rate affects history reads, and how the history affects orders.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import { seededRandom } from '@sluice/runtime/testing';
import { median } from '../../hack/test/statistics/statistics.ts';
import { startEnvironment, untilIngested } from '../../workloads/trade-history/testing/drill/environment.ts';
import { Trader } from '../../workloads/trade-history/testing/drill/trader.ts';
import { conditionsLine, ratiosText } from '../order-book/page.ts';
import type { HttpFigures } from '../order-book/rest/http-load.ts';

const rounds = Number(process.env.ROUNDS || 3);
const SECONDS = 15;
const TRADES_PER_SECOND = 100;
const READS_PER_SECOND = 100;
const TRADES_PER_ORDER = 10;
const ACCOUNTS = 20;

const conditions = await conditionsLine();
const cleanUp = new AsyncDisposableStack();
const environment = await startEnvironment(cleanUp, 1);
const trader = new Trader(
  environment.pods,
  seededRandom(1),
  Array.from({ length: ACCOUNTS }, (_, index) => `trader-${index}`),
);
const caughtUp = (): Promise<void> => untilIngested(environment, trader.ledger.lastCommand);

/** Trades at `rate` until `work` has settled. Resolves to its result and the median milliseconds per order. */
async function whileTrading<T>(rate: number, work: Promise<T>): Promise<{ result: T; orderMs: number }> {
  let isDone = false;
  void Promise.allSettled([work]).then(() => {
    isDone = true;
  });
  const durations: number[] = [];
  for (let dueMs = performance.now(); !isDone; dueMs += (1_000 * TRADES_PER_ORDER) / rate) {
    await pause(Math.max(0, dueMs - performance.now()));
    const startMs = performance.now();
    await trader.trade(TRADES_PER_ORDER);
    durations.push((performance.now() - startMs) / 2);
  }
  return { result: await work, orderMs: median(durations) };
}

async function readP99(rate: number): Promise<number> {
  const load = { port: environment.api.port, connections: ACCOUNTS, seconds: SECONDS, rate: READS_PER_SECOND };
  const reading = promisify(execFile)(process.execPath, [join(import.meta.dirname, 'reader.ts'), JSON.stringify(load)]);
  const { p99, failed, rejected } = JSON.parse((await whileTrading(rate, reading)).result.stdout) as HttpFigures;
  if (failed + rejected > 0) throw new Error(`${failed + rejected} reads failed`);
  return p99;
}

async function orderMs(isAbsent: boolean): Promise<number> {
  const stopped = isAbsent ? [environment.ingest, environment.api] : [];
  for (const server of stopped) await server.kill();
  const measured = await whileTrading(3 * TRADES_PER_SECOND, pause(3_000));
  for (const server of stopped) await server.start();
  await caughtUp();
  return measured.orderMs;
}

async function compare(title: string, control: () => Promise<number>, changed: () => Promise<number>): Promise<string> {
  const pairs: (readonly [number, number])[] = [];
  for (let round = 1; round <= rounds; round++) {
    pairs.push([await control(), await changed()]);
    console.error(`${title}, round ${round} of ${rounds}: ${pairs.at(-1)?.map((ms) => ms.toFixed(1))}`);
  }
  const medians = ([0, 1] as const).map((at) => median(pairs.map((pair) => pair[at])).toFixed(1));
  return `| ${title} | ${medians.join(' | ')} | ${ratiosText(pairs.map(([before, after]) => after / before))} |`;
}

try {
  console.error('filling the history and warming up');
  // Every account gets a full page of closed orders, so that the responses do not grow during the run.
  for (let count = 0; count < 70 * ACCOUNTS; count++) await trader.trade(TRADES_PER_ORDER);
  await caughtUp();
  await readP99(TRADES_PER_SECOND);
  const reads = await compare(
    'p99 of reads when the trade rate triples',
    () => readP99(TRADES_PER_SECOND),
    () => readP99(3 * TRADES_PER_SECOND),
  );
  const orders = await compare(
    'Median order when the history is stopped',
    () => orderMs(false),
    () => orderMs(true),
  );
  console.log(
    [
      conditions,
      '',
      '| Measurement | Control, ms | Changed, ms | Ratio (range) |',
      '|---|--:|--:|--:|',
      reads,
      orders,
    ].join('\n'),
  );
} finally {
  await cleanUp.disposeAsync();
}
process.exit(0);
