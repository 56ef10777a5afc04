import { createLogger } from '@sluice/runtime/telemetry';
import { Store } from '../../../workloads/order-book/log/store.ts';
import { inlineMore } from '../../../workloads/order-book/matching/tuning.ts';
import { openBook, SHAPE } from './journal-book.ts';
import { OrderFlow } from './journal-flow.ts';
import { play } from './journal-load.ts';

const RESTING = 1_000_000;
const TAIL = 10_000_000;
const SLICE = 1_000_000;

/**
 * Each task runs in a separate process. `fill <directory>` writes a snapshot of one million resting orders followed by
 * a journal of ten million commands, and exits without a clean shutdown. `recover <directory>` opens the result and
 * prints the time taken.
 */
const [task, directory = ''] = process.argv.slice(2);

async function fill(): Promise<void> {
  const flow = new OrderFlow(11, SHAPE);
  const first = await openBook(directory, Number.POSITIVE_INFINITY);
  await play(first.submit, flow, RESTING, true);
  await first.sequencer.stop();
  await first.store.close();
  const { submit } = await openBook(directory, Number.POSITIVE_INFINITY);
  for (let sent = 0; sent < TAIL; sent += SLICE) await play(submit, flow, SLICE, false);
}

async function recover(): Promise<void> {
  inlineMore();
  const started = performance.now();
  const { exchange } = await Store.start({ directory, log: createLogger('bench', 'silent') });
  const seconds = (performance.now() - started) / 1_000;
  console.log(JSON.stringify({ seconds, open: exchange.orders.open, sequence: exchange.sequence }));
}

await (task === 'fill' ? fill() : recover());
// Exit without closing the store, to simulate a crash.
process.exit(0);
