import { join } from 'node:path';
import { imageSources } from '../../hack/build/images/sources.ts';
import { startLog } from '../../test-harness/servers/replicated-log.ts';
import { Member, startMembers } from '../../workloads/order-book/log/replicated/testing/member.ts';
import { until } from '../../workloads/order-book/log/replicated/testing/until.ts';
import { BookProcess, type BookProcessOptions } from '../../workloads/order-book/testing/book-process.ts';
import type { Figures } from '../load/recorder.ts';
import type { BinaryLoad } from './binary/binary-orders.ts';
import { bundled } from './bundled.ts';
import { firstLine, pinned } from './one-core.ts';

// Order books with one and with three members, as local processes, and the load on their binary ports.

/**
 * Commands per second in the warm-up of a closed loop. One command in six leaves an open order, and the order book
 * holds at most two million open orders.
 */
const WARM_UP_RATE = 300_000;

export interface Server {
  /** The port of the binary protocol. */
  readonly port: number;
  readonly restPort: number;
  stop(): Promise<void>;
}

/** Bundles `entry` and returns the program and environment as in the image. */
export async function programOf(entry: string): Promise<Pick<BookProcessOptions, 'program' | 'env'>> {
  const { command, env } = await bundled(entry, []);
  return { program: command.at(-1) ?? '', env };
}

const real = await programOf(imageSources['order-book'].entry);
const flags = ['--max-pending', '20000', '--max-open-orders', '2000000'];
/** Disables snapshots. Otherwise the speed of the machine would decide whether a run includes one. */
export const NO_SNAPSHOTS = ['--snapshot-every', '1000000000'];

/** Starts a standalone order book, which has a file journal. */
export async function startAlone(more: readonly string[]): Promise<Server> {
  const book = new BookProcess({ ...real, binary: true, flags: [...flags, ...more] });
  await book.start();
  return { port: book.ports.binary, restPort: book.ports.rest, stop: () => book.remove() };
}

/** Starts one member with its Raft sidecar, as the operator does. */
export async function startOne(more: readonly string[]): Promise<Server> {
  const member = new Member(await startLog({ name: 'book-0' }));
  await member.id();
  await member.log.ask({ do: 'bootstrap' });
  return startBooks([member], more, real);
}

export async function startThree(more: readonly string[], { program = real } = {}): Promise<Server> {
  return startBooks(await startMembers(), more, program);
}

async function startBooks(members: readonly Member[], more: readonly string[], program: typeof real): Promise<Server> {
  await Promise.all(members.map(({ log }) => log.close()));
  const books = members.map(({ server }) => {
    return new BookProcess({ ...program, binary: true, flags: [...flags, ...more, '--log-socket', server.socket] });
  });
  await Promise.all(books.map((book) => book.start()));
  const leads = async (book: BookProcess): Promise<boolean> => {
    const { member, sequence } = (await book.get('/v1/status')) as { member?: { leads: boolean }; sequence?: string };
    return member?.leads === true && sequence !== '0';
  };
  const leader = await until('a member accepts orders', async () => {
    const found = await Promise.all(books.map(leads));
    return books[found.indexOf(true)];
  });
  const stop = async (): Promise<void> => {
    await Promise.all(books.map((book) => book.remove()));
    await Promise.all(members.map(({ server }) => server.stop()));
  };
  return { port: leader.ports.binary, restPort: leader.ports.rest, stop };
}

let loads = 0;

export async function runLoad({ port }: Server, rate: number, seconds: number): Promise<Figures> {
  const load: BinaryLoad = { port, connections: 4, seconds, rate, depth: 3_000, seed: ++loads };
  // The client is bundled because it has no dedicated CPU here: the CPU time it uses is taken from the members.
  const client = await bundled(join(import.meta.dirname, 'binary/binary-load.ts'), [JSON.stringify(load)]);
  return JSON.parse(await firstLine(pinned(1, client))) as Figures;
}

/**
 * Warms up a server. In an order book's first seconds, V8's JIT compiler uses as much CPU as order processing does, and
 * each of the three members runs its own compiler.
 */
export const warmUp = (server: Server, rate: number): Promise<unknown> => runLoad(server, rate || WARM_UP_RATE, 2);
