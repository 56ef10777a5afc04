import { join } from 'node:path';
import { median } from '../../hack/test/statistics/statistics.ts';
import { RECORD_BYTES } from '../../workloads/order-book/exchange/record.ts';
import type { Figures } from '../load/recorder.ts';
import { NO_SNAPSHOTS, programOf, runLoad, type Server, startAlone, startThree, warmUp } from './binary-servers.ts';
import { closedLoop, openLoop, withLog } from './log/flows.ts';
import { jetStreamLog } from './log/jetstream-log.ts';
import { raftLog } from './log/raft-log.ts';
import { cpuSeconds } from './one-core.ts';
import { conditionsLine, ratiosText, writeSection } from './page.ts';

// Measures the cost of acknowledging a command only when it is on two disks. Compares a three-member order book with a
// single member, and with the replicated log alone.

const rounds = Number(process.env.ROUNDS || 3);
const seconds = Number(process.env.SECONDS || 4);
/** The closed-loop load for the replicated log alone, in batches of 1,000 commands. */
const LOG_LOOP = { bytes: 1_000 * RECORD_BYTES, underWay: 8 };
const LIGHT_RATE = 10_000;

const withoutEngine = await programOf(join(import.meta.dirname, 'members-control.ts'));

/**
 * Runs a closed-loop load against a reduced three-member order book, as a control. `less` selects the reduction:
 * another server program, or followers that run only their Raft sidecars.
 */
async function measureControl(less: Parameters<typeof startThree>[1]): Promise<Figures> {
  const server = await startThree(NO_SNAPSHOTS, less);
  await warmUp(server, 0);
  const figures = await runLoad(server, 0, seconds);
  await server.stop();
  return figures;
}

const CLOSED = 'closed, 4 × 3,000 in flight';
const LOG_CLOSED = 'closed, 8 × 1,000 in flight';
const LIGHT = '10,000/s';
const HALF = 'half load';
const LOG_HALF = 'half load of three members';
const ONE = 'one member, durable';
const THREE = 'three members, replicated';
const LOG = 'Raft alone';
const logs = [
  { title: LOG, engine: raftLog },
  { title: 'NATS JetStream alone', engine: jetStreamLog },
] as const;

interface Kind {
  readonly title: string;
  start(more: readonly string[]): Promise<Server>;
}

const cpuOf = (pids: readonly number[]): number => pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);

function note<T>(all: Map<string, T[]>, key: string, value: T): void {
  all.set(key, [...(all.get(key) ?? []), value]);
}

const conditions = await conditionsLine();
const trials = new Map<string, Figures[]>();
/** CPU microseconds per command. */
const costs = new Map<string, number[]>();

function record(title: string, loop: string, figures: Figures): void {
  note(trials, `${title} | ${loop}`, figures);
  console.error(`${title}, ${loop}: ${JSON.stringify(figures)}`);
}

/** Returns the results of every round for one server and load. */
const trialsOf = (title: string, loop: string): readonly Figures[] => trials.get(`${title} | ${loop}`) ?? [];

/**
 * Measures one load and resolves to commands per second. Each load gets a new order book, because the open orders of
 * all loads would exceed its limit.
 */
async function measure({ title, start }: Kind, loop: string, rate: number): Promise<number> {
  const server = await start(NO_SNAPSHOTS);
  await warmUp(server, rate);
  const parts = Object.entries(server.parts).map(([part, pids]) => ({ part, pids, before: cpuOf(pids) }));
  const figures = await runLoad(server, rate, seconds);
  record(title, loop, figures);
  if (loop === CLOSED) {
    for (const { part, pids, before } of parts) {
      note(costs, `${title} | ${part}`, (1e6 * (cpuOf(pids) - before)) / figures.total);
    }
    note(costs, `${title} | client`, (1e6 * figures.loadCpu) / figures.perSecond);
  }
  await server.stop();
  // Normally a quarter of the commands are rejected. A full order book rejects all of them, which inflates the
  // throughput.
  if (figures.rejected > figures.done / 2) throw new Error(`${title}, ${loop}: the book is full. Use fewer SECONDS.`);
  return figures.perSecond;
}

/** Measures every load against one setup. Resolves to half of its peak throughput, in commands per second. */
async function measureBook(kind: Kind): Promise<number> {
  await measure(kind, LIGHT, LIGHT_RATE);
  const half = Math.round((await measure(kind, CLOSED, 0)) / 2);
  await measure(kind, HALF, half);
  return half;
}

/** Measures a three-server log without an order book. `half` is the half-load rate in commands per second. */
async function measureLog({ title, engine }: (typeof logs)[number], half: number): Promise<void> {
  record(title, LOG_CLOSED, await withLog(engine, false, (log) => closedLoop(log, LOG_LOOP, seconds)));
  record(title, LIGHT, await withLog(engine, false, (log) => openLoop(log, LIGHT_RATE, seconds)));
  record(title, LOG_HALF, await withLog(engine, false, (log) => openLoop(log, half, seconds)));
}

const leaders: Figures[] = [];
const engineless: Figures[] = [];
for (let round = 1; round <= rounds; round++) {
  console.error(`round ${round} of ${rounds}`);
  await measureBook({ title: ONE, start: startAlone });
  const half = await measureBook({ title: THREE, start: startThree });
  for (const log of logs) await measureLog(log, half);
  engineless.push(await measureControl({ program: withoutEngine }));
  leaders.push(await measureControl({ haveBooks: false }));
}

const middle = (figures: readonly Figures[], name: keyof Figures): number => median(figures.map((one) => one[name]));
/** Computes ratios within each round, because the speed of the machine varies between rounds. */
const ratio = (name: keyof Figures, ours: readonly Figures[], others: readonly Figures[]): string =>
  ratiosText(ours.map((one, round) => one[name] / (others[round]?.[name] ?? 0)));
const replicated = trialsOf(THREE, CLOSED);
const logAlone = trialsOf(LOG, LOG_CLOSED);
const light = trialsOf(THREE, LIGHT);
const rows = [...trials].map(([key, figures]) => {
  const [p50, p99] = [middle(figures, 'p50'), middle(figures, 'p99')];
  return `| ${key} | ${Math.round(middle(figures, 'perSecond'))} | ${p50.toFixed(2)} | ${p99.toFixed(2)} |`;
});
const text = [
  conditions,
  '',
  `Each figure is the median of ${rounds} interleaved rounds of ${seconds} s after a warm-up. All members, their Raft sidecars and the client share one`,
  'machine. Commands arrive at the binary port of the leader, as in `make bench-binary`. For comparison, the Raft sidecars alone and NATS',
  'JetStream (three replicas, synchronous writes) store the same number of bytes without processing them. Every measurement starts new',
  'members, which write no snapshots.',
  '',
  '| Three members | Target | Median (range) |',
  '|---|--:|--:|',
  `| throughput relative to one member | ≥ 0.4 | ${ratio('perSecond', replicated, trialsOf(ONE, CLOSED))} |`,
  `| throughput relative to three members with no-op matching engines | ≥ 0.75 | ${ratio('perSecond', replicated, engineless)} |`,
  `| throughput relative to Raft alone | | ${ratio('perSecond', replicated, logAlone)} |`,
  `| the same, without the followers' order books (which have their own CPUs in a cluster) | control | ${ratio('perSecond', leaders, logAlone)} |`,
  `| p50 at ${LIGHT}, ms | < 3 | ${ratiosText(light.map(({ p50 }) => p50))} |`,
  `| p50 at ${LIGHT}, relative to Raft alone | | ${ratio('p50', light, trialsOf(LOG, LIGHT))} |`,
  `| p50 at half load, relative to Raft alone at that rate | | ${ratio('p50', trialsOf(THREE, HALF), trialsOf(LOG, LOG_HALF))} |`,
  '',
  '| Server | Load | Commands per second | p50 ms | p99 ms |',
  '|---|---|--:|--:|--:|',
  ...rows,
  '',
  'CPU time in the closed loop, including the kernel:',
  '',
  '| Setup | Process | CPU µs per command |',
  '|---|---|--:|',
  ...Array.from(costs, ([key, all]) => `| ${key} | ${median(all).toFixed(2)} |`),
].join('\n');
console.log(text);
if (process.env.WRITE === '1') await writeSection('members', text);
