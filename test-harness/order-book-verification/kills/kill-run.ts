import { eventually } from '@sluice/runtime/clock';
import { seededRandom } from '@sluice/runtime/testing';
import type { BrokerKind } from '../../../workloads/order-book/publishing/broker-url.ts';
import { startBrokerOf } from '../../../workloads/order-book/publishing/testing/brokers.ts';
import { checkWithConsoleConsumer } from '../../../workloads/order-book/publishing/testing/console-check.ts';
import { checkDense, readStream } from '../../../workloads/order-book/publishing/testing/consumer.ts';
import type { PublishedTrade } from '../../../workloads/order-book/publishing/trade-message.ts';
import { BookEnded, BookProcess } from '../../../workloads/order-book/testing/book-process.ts';
import type { BrokerServer } from '../../servers/server.ts';
import { type AcknowledgedOrder, runOrderLoad } from '../load/run-order-load.ts';
import { type BinaryOrder, runBinaryLoad, sendAgain } from './binary-orders.ts';
import { LiveConsumer } from './live-consumer.ts';

export interface KillOptions {
  readonly kills: number;
  readonly seed: number;
  readonly broker: BrokerKind;
  /** Called after each kill. */
  readonly onKill?: (line: string) => void;
}

export interface KillReport {
  readonly killed: { book: number; broker: number; both: number };
  /** Number of orders that were acknowledged over the REST API. `binary` counts those of the binary protocol. */
  readonly rest: number;
  readonly binary: number;
  /** Number of fills reported in REST responses. */
  readonly fills: number;
  readonly trades: number;
  /** With Kafka, the number of account events that its console consumer read once and in order, as it did the trades. */
  readonly events: number | undefined;
  /** Number of redelivered trades that the consumer skipped. */
  readonly repeated: number;
  readonly seconds: number;
  /** Descriptions of all violations; empty if there are none. The run stops after the first kill that reveals any. */
  readonly faults: readonly string[];
}

const SUBJECT = 'trades.kills';
const EVENTS_SUBJECT = 'events.kills';
const REST_CONNECTIONS = 12;
const BINARY_CONNECTIONS = 4;
/** Snapshots are frequent so that some kills happen during one. */
const SNAPSHOT_EVERY = '8000';
/** Number of orders per protocol whose filled quantity is compared with the consumer's trades at the end of the run. */
const ORDERS_COMPARED = 10_000;
/** Each kill waits for this many new orders, so that a run proves as much on a slow machine as on a fast one. */
const ORDERS_PER_KILL = { rest: 100, binary: 300 } as const;

/** An order book, its broker, and everything that the clients and the consumer have received. */
interface Rig {
  readonly book: BookProcess;
  readonly broker: BrokerServer;
  readonly consumer: LiveConsumer;
  readonly rest: AcknowledgedOrder[];
  readonly binary: BinaryOrder[];
}

/**
 * Runs an order book and its broker under load on both protocols, kills one or both with SIGKILL at times derived from
 * the seed, and restarts them. After each kill, it checks that the order book has the newly acknowledged orders. At the
 * end, it cross-checks the order book, clients, consumer and stream.
 */
export async function runKills(options: KillOptions): Promise<KillReport> {
  const started = performance.now();
  const { seed } = options;
  const broker = await startBrokerOf[options.broker]();
  const flags = ['--publish', broker.url, '--publish-subject', SUBJECT, '--outbox-keep', '1'];
  const isKafka = options.broker === 'kafka';
  // The topic must retain every event until the end of the run.
  if (isKafka) flags.push('--publish-events-subject', EVENTS_SUBJECT, '--publish-keep', '100000');
  const book = new BookProcess({
    binary: true,
    flags: [...flags, '--snapshot-every', SNAPSHOT_EVERY],
  });
  const consumer = new LiveConsumer(broker.url, SUBJECT);
  const rig: Rig = { book, broker, consumer, rest: [], binary: [] };
  const ending = new AbortController();
  try {
    await book.start();
    const load = startLoad(rig, seed, ending.signal);
    const killed = { book: 0, broker: 0, both: 0 };
    const faults = await killRepeatedly(rig, options, killed);
    ending.abort();
    await load;
    if (faults.length === 0) faults.push(...(await compareAll(rig)));
    const events =
      isKafka && faults.length === 0 ? await readTopics(rig).catch((error) => void faults.push(`${error}`)) : undefined;
    return {
      events,
      killed,
      rest: rig.rest.length,
      binary: rig.binary.length,
      fills: rig.rest.reduce((sum, { fills }) => sum + fills.length, 0),
      trades: consumer.trades.length,
      repeated: consumer.repeated,
      seconds: (performance.now() - started) / 1_000,
      faults,
    };
  } finally {
    ending.abort();
    await consumer.stop();
    await book.remove();
    await broker.stop();
  }
}

async function startLoad({ book, rest, binary }: Rig, seed: number, signal: AbortSignal): Promise<void> {
  await Promise.all([
    runOrderLoad({
      url: book.url,
      commands: Number.POSITIVE_INFINITY,
      connections: REST_CONNECTIONS,
      seed,
      run: `kills-${seed}`,
      signal,
      onAcknowledged: (order) => rest.push(order),
    }),
    runBinaryLoad({
      port: book.ports.binary,
      connections: BINARY_CONNECTIONS,
      seed,
      signal,
      onAcknowledged: (order) => binary.push(order),
    }),
  ]);
}

/**
 * Kills and restarts the processes repeatedly. Stops at the first kill that reveals violations, and resolves to them.
 */
async function killRepeatedly(
  rig: Rig,
  { kills, seed, onKill }: KillOptions,
  killed: KillReport['killed'],
): Promise<string[]> {
  const { book, broker, consumer, rest, binary } = rig;
  const random = seededRandom(seed);
  const restartBook = async (): Promise<void> => {
    await book.end('SIGKILL');
    await pause(random() * 200);
    await book.start();
  };
  const restartBroker = async (): Promise<void> => {
    await broker.kill();
    await pause(random() * 800);
    await broker.start();
  };
  let checked = { rest: 0, binary: 0 };
  for (let kill = 1; kill <= kills; kill++) {
    await eventually('orders are acknowledged over both protocols', { limitMs: 120_000, everyMs: 20 }, () => {
      return (
        rest.length >= checked.rest + ORDERS_PER_KILL.rest && binary.length >= checked.binary + ORDERS_PER_KILL.binary
      );
    });
    await pause(random() * 900);
    const choice = random();
    const victim = choice < 0.6 ? 'book' : choice < 0.9 ? 'broker' : 'both';
    killed[victim]++;
    try {
      await Promise.all([victim === 'broker' || restartBook(), victim === 'book' || restartBroker()]);
    } catch (error) {
      if (error instanceof BookEnded) return [error.message];
      throw error;
    }
    const until = { rest: rest.length, binary: binary.length };
    const faults = [
      ...(await missingOrders(book, rest.slice(checked.rest, until.rest))),
      ...(await sendAgain(book.ports.binary, binary.slice(checked.binary, until.binary))),
    ];
    checked = until;
    const orders = `${until.rest} orders acknowledged over REST, ${until.binary} through the binary port`;
    onKill?.(`kill ${kill} of ${kills}: ${victim}; ${orders}, ${consumer.trades.length} trades consumed`);
    if (faults.length > 0) return faults;
  }
  return [];
}

/** Cross-checks the order book, clients, consumer and stream after the load has stopped. */
async function compareAll({ book, broker, consumer, rest, binary }: Rig): Promise<string[]> {
  const last = await allPublished(book);
  await until(() => consumer.trades.length >= last || consumer.faults.length > 0);
  await consumer.stop();
  const stream = await readStream(broker.url, SUBJECT);
  const lastRest = rest.slice(-ORDERS_COMPARED);
  const lastBinary = binary.slice(-ORDERS_COMPARED);
  const lastOrders = [...lastRest, ...lastBinary.map(({ id, account }) => ({ id: String(id), account }))];
  return [
    ...consumer.faults.slice(0, 20),
    ...(await missingOrders(book, lastRest)),
    ...(await sendAgain(book.ports.binary, lastBinary)),
    ...sameIds([...rest.map(({ id }) => id), ...binary.map(({ id }) => String(id))]),
    ...(await duplicatedOrders(book, new Set(lastOrders.map(({ account }) => account)))),
    ...differentFills(rest, consumer.trades).slice(0, 20),
    ...(await differentOrders(book, lastOrders, consumer.trades)),
    ...violationsOf(() => checkDense(consumer.trades, 1, last)),
    ...violationsOf(() => checkDense(stream, 1, last)),
  ];
}

async function readTopics({ book, broker, consumer, rest }: Rig): Promise<number> {
  const sequence = Number((await book.get('/v1/status'))?.sequence);
  await eventually('all account events are published', { limitMs: 120_000, everyMs: 50 }, async () => {
    const { publisher } = (await book.get('/v1/status')) as { publisher: { eventsAcknowledged: string } };
    return Number(publisher.eventsAcknowledged) >= sequence;
  });
  const topics = { url: broker.url, subject: SUBJECT, eventsSubject: EVENTS_SUBJECT };
  return checkWithConsoleConsumer({
    ...topics,
    sequence,
    trades: consumer.trades.length,
    orders: rest.map(({ id }) => id),
  });
}

/** Reports acknowledged orders that are missing from the order book or have a different client order ID there. */
async function missingOrders(book: BookProcess, orders: readonly AcknowledgedOrder[]): Promise<string[]> {
  return checkInBatches(orders, async ({ id, clientOrderId, account }) => {
    const found = await book.get(`/v1/orders/${id}`, account);
    if (found === undefined) return `acknowledged order ${id} is lost`;
    return found.clientOrderId === clientOrderId
      ? undefined
      : `order ${id} has the unexpected client order ID ${found.clientOrderId}`;
  });
}

function sameIds(ids: readonly string[]): string[] {
  const different = new Set(ids).size;
  return different === ids.length ? [] : [`${ids.length} orders were acknowledged with only ${different} distinct IDs`];
}

/** Reports open orders of one account that share a client order ID, which means that an order was placed twice. */
async function duplicatedOrders(book: BookProcess, accounts: Iterable<string>): Promise<string[]> {
  const faults: string[] = [];
  for (const account of accounts) {
    const seen = new Set<string>();
    for (let after = ''; ; ) {
      const page = await book.get(`/v1/orders?limit=1000${after}`, account);
      const orders = page?.orders as { id: string; clientOrderId: string }[];
      for (const { clientOrderId } of orders) {
        if (seen.has(clientOrderId))
          faults.push(`${account} has two open orders with client order ID ${clientOrderId}`);
        seen.add(clientOrderId);
      }
      const end = orders.at(-1);
      if (end === undefined) break;
      after = `&after=${end.id}`;
    }
  }
  return faults;
}

/** Reports fills that a client received but that are missing or different at the consumer. */
function differentFills(orders: readonly AcknowledgedOrder[], trades: readonly PublishedTrade[]): string[] {
  const bySequence = new Map(trades.map((trade) => [trade.sequence, trade]));
  return orders.flatMap(({ id, fills }) =>
    fills.flatMap(({ sequence, price, quantity }) => {
      const trade = bySequence.get(sequence);
      const same =
        trade?.price === price && trade.quantity === quantity && [trade.makerOrderId, trade.takerOrderId].includes(id);
      return same
        ? []
        : [
            `the response to order ${id} reported trade ${sequence}, but the consumer received ${JSON.stringify(trade)}`,
          ];
    }),
  );
}

/** Reports orders whose filled quantity in the order book differs from the sum of the consumer's trades. */
async function differentOrders(
  book: BookProcess,
  orders: readonly { readonly id: string; readonly account: string }[],
  trades: readonly PublishedTrade[],
): Promise<string[]> {
  const filled = new Map<string, number>();
  for (const { makerOrderId, takerOrderId, quantity } of trades) {
    // Sum in lots of 0.0001, which are integers.
    const lots = Math.round(Number(quantity) * 10_000);
    for (const id of [makerOrderId, takerOrderId]) filled.set(id, (filled.get(id) ?? 0) + lots);
  }
  return checkInBatches(orders, async ({ id, account }) => {
    const found = await book.get(`/v1/orders/${id}`, account);
    const lots = Math.round(Number(found?.filled) * 10_000);
    const published = filled.get(id) ?? 0;
    return lots === published
      ? undefined
      : `order ${id} has a filled quantity of ${found?.filled}, but its published trades total ${published} lots`;
  });
}

/** Waits until the broker has every trade, and resolves to their number. */
function allPublished(book: BookProcess): Promise<number> {
  return eventually('all trades are published', { limitMs: 60_000, everyMs: 50 }, async () => {
    const { publisher } = (await book.get('/v1/status')) as { publisher?: { last: string; acknowledged: string } };
    if (publisher !== undefined && publisher.last === publisher.acknowledged) return Number(publisher.last);
    throw new Error(JSON.stringify(publisher));
  });
}

/** Waits for `condition` and ignores a timeout, because the later checks report whatever is still missing. */
async function until(condition: () => boolean): Promise<void> {
  await eventually('the consumer receives all published trades', { limitMs: 60_000, everyMs: 20 }, condition).catch(
    () => undefined,
  );
}

/** Checks `items`, 32 at a time, and resolves to the violations. Stops after finding at least 20. */
async function checkInBatches<T>(
  items: readonly T[],
  check: (item: T) => Promise<string | undefined>,
): Promise<string[]> {
  const violations: string[] = [];
  for (let from = 0; from < items.length && violations.length < 20; from += 32) {
    const results = await Promise.all(items.slice(from, from + 32).map(check));
    violations.push(...results.filter((result) => result !== undefined));
  }
  return violations;
}

function violationsOf(check: () => void): string[] {
  try {
    check();
    return [];
  } catch (error) {
    return [error instanceof Error ? error.message : String(error)];
  }
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
