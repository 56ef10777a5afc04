import { join } from 'node:path';
import { recordFigures } from '../../figures/record.ts';
import type { Figures } from '../../load/recorder.ts';
import { type PinnedServer, runBeside, startPinned, startPinnedBook } from '../pinned-book.ts';
import { conditionsLine, trialsTable } from '../report.ts';
import type { BinaryLoad } from './binary-orders.ts';

const rounds = Number(process.env.ROUNDS || 3);
const seconds = Number(process.env.SECONDS || 4);
// make exports an empty ONLY when none is given.
const only = process.env.ONLY ? process.env.ONLY.split(',') : undefined;
const connections = Number(process.env.CONNECTIONS || 4);
/** Commands in flight per connection in the closed loop. */
const depth = Number(process.env.DEPTH || 3_000);

interface Target {
  readonly name: string;
  /** Starts the server with fresh state. */
  readonly start: () => Promise<PinnedServer>;
  /** Rates to measure, in commands per second. 0 selects a closed loop. */
  readonly rates: readonly number[];
}

/** The results of one load run against a newly started server. */
interface Trial {
  readonly setup: string;
  readonly target: string;
  readonly rate: number;
  readonly figures: Figures;
  /** The server's CPU time per request, including the warm-up. */
  readonly cpuMicros: number;
}

const CLOSED = 0;
/** The target throughput in commands per second, and half of it. */
const GOAL = 500_000;
const HALF = 250_000;
const targets: readonly Target[] = [
  { name: 'echo', start: () => startControl('echo'), rates: [CLOSED] },
  { name: 'port', start: () => startControl('port'), rates: [CLOSED, HALF] },
  { name: 'book', start: () => startBook(), rates: [CLOSED, GOAL, HALF] },
  { name: 'snapshots', start: () => startBook('--snapshot-every', '100000'), rates: [CLOSED, HALF] },
];

function startControl(kind: string): Promise<PinnedServer> {
  return startPinned(join(import.meta.dirname, 'binary-control.ts'), [kind]);
}

async function startBook(...flags: string[]): Promise<PinnedServer> {
  const book = await startPinnedBook(['--binary-port', '0', '--max-pending', '20000', ...flags]);
  return { ...book, port: book.binaryPort };
}

async function measure({ name, start }: Target, rate: number, seed: number): Promise<Trial> {
  const server = await start();
  const load: BinaryLoad = { port: server.port, connections, seconds, rate, depth, seed };
  const before = server.cpuSeconds();
  const figures = await runBeside<Figures>('binary/binary-load.ts', load);
  const cpuMicros = (1e6 * (server.cpuSeconds() - before)) / figures.total;
  await server.stop();
  const setup = `${name}, ${rate === CLOSED ? 'closed loop' : `${rate}/s`}`;
  return { setup, target: name, rate, figures, cpuMicros };
}

const conditions = await conditionsLine();
const trials: Trial[] = [];
for (let round = 1; round <= rounds; round++) {
  for (const target of targets) {
    if (only !== undefined && !only.includes(target.name)) continue;
    for (const rate of target.rates) {
      const trial = await measure(target, rate, round);
      trials.push(trial);
      console.error(`round ${round} ${trial.setup}: ${JSON.stringify(trial.figures)}`);
    }
  }
}
const table = trialsTable(trials, {
  'Commands per second': ({ figures }) => figures.perSecond,
  'p50 ms': ({ figures }) => figures.p50,
  'p99 ms': ({ figures }) => figures.p99,
  'p99.9 ms': ({ figures }) => figures.p999,
  'CPU µs per command': ({ cpuMicros }) => cpuMicros,
  'Client CPU, % of a core': ({ figures }) => 100 * figures.loadCpu,
  'Rejected, %': ({ figures }) => (100 * figures.rejected) / (figures.done + figures.rejected),
});
console.log(`${conditions}\n\n${table}`);
const bookAt = (load: number): Trial[] => trials.filter(({ target, rate }) => target === 'book' && rate === load);
await recordFigures('bench-binary', {
  peak: { ours: bookAt(CLOSED).map(({ figures }) => figures.perSecond) },
  latency: { ours: bookAt(HALF).map(({ figures }) => figures.p99) },
});
