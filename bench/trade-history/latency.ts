import { Agent, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { eventually } from '@sluice/runtime/clock';
import { startPostgres } from '../../test-harness/servers/postgres.ts';
import { patience, read, startHistory } from '../../workloads/trade-history/testing/drill/environment.ts';
import type { Samples } from '../figures/catalog.ts';
import { sendWhenDue } from '../load/pacer.ts';
import { type Figures, Recorder } from '../load/recorder.ts';
import { runBeside, startPinnedBook } from '../order-book/pinned-book.ts';
import { compare, keep, natsServer } from './compare.ts';

const SECONDS = 20;
const ACCOUNTS = 20;
/** Every this many orders, the client reads its fill. */
const READ_EVERY = 50;
const agent = new Agent({ keepAlive: true });

interface Ports {
  readonly book: number;
  readonly history: number;
}

/** Starts a standalone book, NATS, PostgreSQL and both history processes, and warms them up. */
async function startAll(cleanUp: AsyncDisposableStack): Promise<Ports> {
  const [nats, postgres] = [await natsServer(cleanUp), keep(cleanUp, await startPostgres())];
  const database = `--database=${postgres.url}/postgres?user=sluice`;
  const book = keep(cleanUp, await startPinnedBook([`--publish=${nats.url}`, '--publish-events-subject=events']));
  keep(
    cleanUp,
    await startHistory('ingest', () => [database, `--stream=${nats.url}`, '--events-subject=events', '--admin-port']),
  );
  const api = keep(
    cleanUp,
    await startHistory('serve', () => [database, '--allow-anonymous', '--requests-per-second=100000', '--port']),
  );
  await eventually('the history has read the stream', patience, () => read(api, 'positions'));
  const ports = { book: book.port, history: api.port };
  await trade(ports, 1_000);
  return ports;
}

function send(port: number, path: string, headers: Record<string, string>, body?: object): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port, path, agent, method: body === undefined ? 'GET' : 'POST', headers };
    request(options, (response) => resolve(text(response)))
      .on('error', reject)
      .end(JSON.stringify(body));
  });
}

/** Sends orders in an open loop. Half of them trade. Resolves to the p99 of acknowledgements and of reading a fill after one. */
async function trade(ports: Ports, rate: number): Promise<[acknowledgeMs: number, readMs: number]> {
  const plan = { rate, seconds: SECONDS, warmUpSeconds: 0 };
  const acknowledged = new Recorder(plan);
  const readable = new Recorder(plan);
  const order = async (count: number, dueMs: number): Promise<void> => {
    const headers = { 'sluice-account': `trader-${count % (ACCOUNTS + 1)}` };
    const terms = { symbol: 'BTC-EUR', side: count % 2 === 0 ? 'sell' : 'buy', price: '100', quantity: '1' };
    const { id, status } = JSON.parse(
      await send(ports.book, '/v1/orders', { ...headers, 'content-type': 'application/json' }, terms),
    );
    const sinceMs = performance.now();
    if (id === undefined) throw new Error('an order was rejected');
    acknowledged.record(dueMs);
    if (count % READ_EVERY !== 1 || status !== 'filled') return;
    const response = await send(ports.history, `/v1/history/fills?orderId=${id}`, {
      ...headers,
      'sluice-min-sequence': id,
    });
    if (JSON.parse(response).fills?.length !== 1)
      throw new Error(`the history lacks the fill of order ${id}: ${response}`);
    readable.record(sinceMs);
  };
  const orders: Promise<void>[] = [];
  await sendWhenDue(acknowledged, (count, dueMs) => {
    for (let index = 0; index < count; index++) orders.push(order(orders.length, dueMs(index)));
  });
  await Promise.all(orders);
  return [acknowledged.figures().p99, readable.figures().p99];
}

export async function measureFillLatency(cleanUp: AsyncDisposableStack, rounds: number): Promise<Samples> {
  const ports = await startAll(cleanUp);
  const title = 'p99 in ms at 1,000 orders per second, of an acknowledgement and from it to a readable fill';
  return compare(title, rounds, () => trade(ports, 1_000));
}

export async function measureReads(cleanUp: AsyncDisposableStack, rounds: number): Promise<Samples> {
  const ports = await startAll(cleanUp);
  const readP99 = async (rate: number): Promise<number> => {
    const load = { port: ports.history, connections: ACCOUNTS, seconds: SECONDS - 5, warmUpSeconds: 3, rate: 100 };
    const [figures] = await Promise.all([runBeside<Figures>('../trade-history/reader.ts', load), trade(ports, rate)]);
    if (figures.failed + figures.rejected > 0) throw new Error(`${figures.failed + figures.rejected} reads failed`);
    return figures.p99;
  };
  // Warms up the routes.
  await readP99(200);
  const title = 'p99 in ms of 100 reads per second, at 200 and at 600 orders per second';
  return compare(title, rounds, async () => [await readP99(200), await readP99(600)]);
}
