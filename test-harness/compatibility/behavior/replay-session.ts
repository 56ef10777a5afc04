import { mkdtemp, rm } from 'node:fs/promises';
import { request as httpRequest } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ShutdownStep } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import type * as Disk from '../../../workloads/order-book/log/journal/testing/memory-disk.ts';
import type * as Book from '../../../workloads/order-book/service/book-service.ts';
import type * as Counter from '../../../workloads/sequence-counter/counter-service.ts';
import type { NumberSource } from '../../../workloads/sequence-counter/number-source.ts';
import type { SourceTree } from '../../stored-formats/source-tree.ts';
import type { RecordedRequest, Server, Session } from './recording.ts';

interface Running {
  readonly address: string;
  readonly adminSocket?: string | undefined;
  readonly stopSteps: readonly ShutdownStep[];
}

const HOST = '127.0.0.1';
const log = createLogger('replay', 'silent');
const handshake = { connection: 'upgrade', 'sec-websocket-version': '13', 'sec-websocket-key': `${'A'.repeat(22)}==` };

/** Sends the requests one at a time to a new server with the code of `tree`, and resolves to their status codes. */
export async function replaySession(tree: SourceTree, session: Session): Promise<number[]> {
  const folder = await mkdtemp(join(tmpdir(), 'sluice-replay-'));
  const server = await (session.service === 'order-book'
    ? startBook(tree, session, folder)
    : startCounter(tree, session));
  try {
    const statuses: number[] = [];
    for (const request of session.requests) statuses.push(await send(server, request));
    return statuses;
  } finally {
    for (const { run } of server.stopSteps) await run();
    await rm(folder, { recursive: true });
  }
}

async function startBook(tree: SourceTree, { config, timeMs }: Server, folder: string): Promise<Running> {
  const book = await tree.load<typeof Book>('workloads/order-book/service/book-service.ts');
  const { MemoryDisk } = await tree.load<typeof Disk>('workloads/order-book/log/journal/testing/memory-disk.ts');
  return book.startBook({
    version: 'replay',
    // Timers run, but the clock is fixed, so that no deadline or rate limit depends on the speed of the machine.
    clock: { ...systemClock, now: () => timeMs, monotonic: () => 0 },
    log,
    config: config as Book.BookServiceOptions['config'],
    store: { directory: join(folder, 'data'), segmentBytes: 1 << 20, disk: new MemoryDisk() },
    host: HOST,
    port: 0,
    adminSocket: join(folder, 'admin'),
    maxPending: 1_000,
    maxOpenOrders: 10_000,
    auth: undefined,
  });
}

/** The API of a gapless counter has all routes. Its source grants every request. */
async function startCounter(tree: SourceTree, { config }: Server): Promise<Running> {
  const { createCounterService } = await tree.load<typeof Counter>('workloads/sequence-counter/counter-service.ts');
  const ofEarlierReleases = { list: async () => [] };
  const source: NumberSource = {
    waiting: 0,
    hasReadLedger: true,
    storeError: undefined,
    book: {
      ...ofEarlierReleases,
      listNumbers: async () => [],
      listSeries: async () => [],
      settle: async (settlement) => ({ ...settlement, key: 'a', part: 0, takenAt: new Date(0) }),
      updateSeries: async () => ({ next: 1n, isRetired: false }),
    },
    start: () => undefined,
    next: async ({ count }) => ({ ranges: [{ first: 1n, count }], epoch: 1n }),
    view: () => ({ record: undefined }) as ReturnType<NumberSource['view']>,
    stopSteps: (service) => [service],
  };
  const counters = config as Counter.CounterServiceOptions['counters'];
  const service = createCounterService({ version: 'replay', log, counters, source: () => source });
  return { address: await service.listen(0, HOST), stopSteps: service.stopSteps(0) };
}

/** Resolves to 0 if the connection fails. */
function send({ address, adminSocket }: Running, { line, headers, body, isAdmin }: RecordedRequest): Promise<number> {
  const [method, path] = line.split(/ (.*)/s);
  const target = isAdmin ? { socketPath: adminSocket } : { host: HOST, port: new URL(address).port };
  const sent = { ...headers };
  if (headers?.upgrade === 'websocket') Object.assign(sent, handshake);
  if (body !== undefined) sent['content-length'] = String(Buffer.byteLength(body));
  return new Promise<number>((resolve, reject) => {
    httpRequest({ ...target, method, path, headers: sent, agent: false })
      .on('response', (response) => response.resume().on('close', () => resolve(response.statusCode ?? 0)))
      .on('upgrade', (_, socket) => {
        socket.destroy();
        resolve(101);
      })
      .on('error', reject)
      .end(body);
  }).catch(() => 0);
}
