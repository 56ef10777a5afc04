/** `make bench NAME=members`: compares the binary port of three members with one member and with NATS JetStream. */
import { join } from 'node:path';
import { imageSources } from '../../hack/build/images/sources.ts';
import { startLog } from '../../test-harness/servers/replicated-log.ts';
import { Member, startMembers } from '../../workloads/order-book/log/replicated/testing/member.ts';
import { until } from '../../workloads/order-book/log/replicated/testing/until.ts';
import { BookProcess } from '../../workloads/order-book/testing/book-process.ts';
import { recordFigures } from '../figures/record.ts';
import type { Figures } from '../load/recorder.ts';
import type { BinaryLoad } from './binary-orders.ts';
import { bundled } from './bundled.ts';
import { measureJetStream } from './jetstream-log.ts';
import { firstLine, pinned } from './one-core.ts';
import { compareSetups } from './report.ts';

const rounds = Number(process.env.ROUNDS || 3);
const SECONDS = 4;
/** One command in six leaves an open order, so an unlimited warm-up would fill the book. */
const WARM_UP_RATE = 300_000;
/** Without snapshots, because the speed of the machine would decide whether a run includes one. */
const FLAGS = ['--max-pending', '20000', '--max-open-orders', '2000000', '--snapshot-every', '1000000000'];
const { command, env } = await bundled(imageSources['order-book'].entry, []);
const program = command.at(-1) ?? '';
let loads = 0;

async function runLoad(port: number, rate: number, seconds: number): Promise<Figures> {
  const load: BinaryLoad = { port, connections: 4, seconds, rate, depth: 3_000, seed: ++loads };
  // The client is bundled because it has no dedicated CPU here: the CPU time it uses is taken from the members.
  const client = await bundled(join(import.meta.dirname, 'binary-load.ts'), [JSON.stringify(load)]);
  return JSON.parse(await firstLine(pinned(1, client))) as Figures;
}

async function startOneMember(): Promise<Member[]> {
  const member = new Member(await startLog({ name: 'book-0' }));
  await member.id();
  await member.log.ask({ do: 'bootstrap' });
  return [member];
}

async function leads(book: BookProcess): Promise<boolean> {
  const { member, sequence } = (await book.get('/v1/status')) as { member?: { leads: boolean }; sequence?: string };
  return member?.leads === true && sequence !== '0';
}

/** Each load needs a new order book, because the open orders of all loads would exceed its limit. */
async function measureBook(members: readonly Member[]): Promise<Figures> {
  await Promise.all(members.map(({ log }) => log.close()));
  const books = members.map(
    ({ server }) => new BookProcess({ program, env, binary: true, flags: [...FLAGS, '--log-socket', server.socket] }),
  );
  await Promise.all(books.map((book) => book.start()));
  const leader = await until('a member accepts orders', async () => {
    const found = await Promise.all(books.map(leads));
    return books[found.indexOf(true)];
  });
  // In the first seconds, the JIT compiler of each member uses as much CPU time as the orders do.
  await runLoad(leader.ports.binary, WARM_UP_RATE, 2);
  const figures = await runLoad(leader.ports.binary, 0, SECONDS);
  await Promise.all(books.map((book) => book.remove()));
  await Promise.all(members.map(({ server }) => server.stop()));
  // Normally a quarter of the commands are rejected. A full order book rejects all, which inflates the throughput.
  if (figures.rejected > figures.done / 2) throw new Error('The book is full. Lower SECONDS in this file.');
  return figures;
}

const setups = {
  'one member': async () => measureBook(await startOneMember()),
  'three members': async () => measureBook(await startMembers()),
  'NATS JetStream alone': () => measureJetStream(SECONDS),
};

const results = await compareSetups(setups, rounds, {
  'Commands per second': ({ perSecond }) => perSecond,
  'p50 ms': ({ p50 }) => p50,
  'p99 ms': ({ p99 }) => p99,
});
const rates = (name: keyof typeof setups): number[] => (results[name] ?? []).map(({ perSecond }) => perSecond);
await recordFigures('members', {
  peak: { ours: rates('three members'), peer: rates('NATS JetStream alone') },
  toOne: { ours: rates('three members'), peer: rates('one member') },
});
