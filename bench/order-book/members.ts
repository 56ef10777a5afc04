/** `make bench-members`: compares three members with one and with replicated logs alone, and one with a file journal. */
import { join } from 'node:path';
import { RECORD_BYTES } from '../../workloads/order-book/exchange/record.ts';
import { recordFigures } from '../figures/record.ts';
import type { Figures } from '../load/recorder.ts';
import {
  NO_SNAPSHOTS,
  programOf,
  runLoad,
  type Server,
  startAlone,
  startOne,
  startThree,
  warmUp,
} from './binary-servers.ts';
import { closedLoop, withLog } from './log/flows.ts';
import { jetStreamLog } from './log/jetstream-log.ts';
import type { Engine } from './log/log-under-test.ts';
import { raftLog } from './log/raft-log.ts';
import { runBeside } from './pinned-book.ts';
import { conditionsLine, trialsTable } from './report.ts';
import type { RestLoad } from './rest/rest-orders.ts';

const rounds = Number(process.env.ROUNDS || 3);
const seconds = Number(process.env.SECONDS || 4);
const withoutEngine = await programOf(join(import.meta.dirname, 'members-control.ts'));

/** Each load needs a new order book, because the open orders of all loads would exceed its limit. */
async function measureBook(starting: Promise<Server>, rate = 0): Promise<Figures> {
  const server = await starting;
  await warmUp(server, rate);
  const figures = await runLoad(server, rate, seconds);
  await server.stop();
  return figures;
}

async function measureRest(starting: Promise<Server>): Promise<Figures> {
  const server = await starting;
  const load: RestLoad = { port: server.restPort, mix: 'orders', rate: 0, connections: 64, seconds, seed: 1 };
  const figures = await runBeside<Figures>('rest/rest-load.ts', load);
  await server.stop();
  return figures;
}

/** Normally a quarter of the commands are rejected. A full order book rejects all, which inflates the throughput. */
function unlessFull(figures: Figures): Figures {
  if (figures.rejected > figures.done / 2) throw new Error('The book is full. Use fewer SECONDS.');
  return figures;
}

function measureLog(engine: Engine): Promise<Figures> {
  return withLog(engine, (log) => closedLoop(log, { bytes: 1_000 * RECORD_BYTES, underWay: 8 }, seconds));
}

const setups = {
  'file journal': () => measureBook(startAlone(NO_SNAPSHOTS)).then(unlessFull),
  'one member': () => measureBook(startOne(NO_SNAPSHOTS)).then(unlessFull),
  'file journal, REST': () => measureRest(startAlone(NO_SNAPSHOTS)),
  'one member, REST': () => measureRest(startOne(NO_SNAPSHOTS)),
  'three members': () => measureBook(startThree(NO_SNAPSHOTS)).then(unlessFull),
  'three members without matching': () => measureBook(startThree(NO_SNAPSHOTS, { program: withoutEngine })),
  'NATS JetStream alone': () => measureLog(jetStreamLog),
  'Raft alone': () => measureLog(raftLog),
  'three members at 10,000/s': () => measureBook(startThree(NO_SNAPSHOTS), 10_000),
};
type Setup = keyof typeof setups;
const only = process.env.ONLY?.split(',') ?? [''];
const names = (Object.keys(setups) as Setup[]).filter((name) => only.some((start) => name.startsWith(start)));

const conditions = await conditionsLine();
const trials: (Figures & { readonly setup: Setup })[] = [];
for (let round = 1; round <= rounds; round++) {
  for (const setup of names) {
    trials.push({ setup, ...(await setups[setup]()) });
    console.error(`round ${round} of ${rounds}: ${JSON.stringify(trials.at(-1))}`);
  }
}

function valuesOf(name: Setup, figure: keyof Figures = 'perSecond'): number[] {
  return trials.filter(({ setup }) => setup === name).map((trial) => trial[figure]);
}

const table = trialsTable(trials, {
  'Commands per second': ({ perSecond }) => perSecond,
  'p50 ms': ({ p50 }) => p50,
  'p99 ms': ({ p99 }) => p99,
});
console.log(`${conditions}\n\n${table}`);
const ours = valuesOf('three members');
await recordFigures('bench-members', {
  peak: { ours, peer: valuesOf('NATS JetStream alone') },
  toOne: { ours, peer: valuesOf('one member') },
  toJournal: { ours: valuesOf('one member'), peer: valuesOf('file journal') },
  restToJournal: { ours: valuesOf('one member, REST'), peer: valuesOf('file journal, REST') },
  toNoEngine: { ours, peer: valuesOf('three members without matching') },
  latency: { ours: valuesOf('three members at 10,000/s', 'p50') },
});
