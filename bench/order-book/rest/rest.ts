import { join } from 'node:path';
import type { Samples } from '../../figures/catalog.ts';
import { recordFigures } from '../../figures/record.ts';
import type { Figures } from '../../load/recorder.ts';
import { type PinnedServer, runBeside, startPinned, startPinnedBook } from '../pinned-book.ts';
import { conditionsLine, trialsTable } from '../report.ts';
import type { RestLoad } from './rest-orders.ts';

const rounds = Number(process.env.ROUNDS || 3);
const seconds = Number(process.env.SECONDS || 4);
// make exports an empty ONLY when none is given.
const only = process.env.ONLY ? process.env.ONLY.split(',') : undefined;
const connections = Number(process.env.CONNECTIONS || 64);

interface Target {
  readonly name: string;
  readonly start: () => Promise<PinnedServer>;
  readonly runs: readonly Pick<RestLoad, 'mix' | 'rate' | 'connections'>[];
}

/** The results of one load run against a newly started server. */
interface Trial {
  readonly setup: string;
  readonly target: string;
  readonly mix: string;
  readonly rate: number;
  readonly figures: Figures;
  /** The server's CPU time per request, including the warm-up. */
  readonly cpuMicros: number;
}

const closed = { mix: 'orders', rate: 0, connections } as const;
const open = { ...closed, rate: 7_500 } as const;
const targets: readonly Target[] = [
  { name: 'node:http', start: () => startControl('http'), runs: [closed] },
  { name: 'fastify', start: () => startControl('fastify'), runs: [closed] },
  { name: 'sluice', start: startPinnedBook, runs: [closed, { ...closed, mix: 'flow' }, open] },
];

function startControl(kind: string): Promise<PinnedServer> {
  return startPinned(join(import.meta.dirname, 'rest-control.ts'), [kind]);
}

async function measure(target: Target, run: Target['runs'][number], seed: number): Promise<Trial> {
  const server = await target.start();
  const load: RestLoad = { ...run, port: server.port, seconds, seed };
  const before = server.cpuSeconds();
  const figures = await runBeside<Figures>('rest/rest-load.ts', load);
  const cpuMicros = (1e6 * (server.cpuSeconds() - before)) / figures.total;
  await server.stop();
  const setup = `${target.name}, ${run.mix}, ${run.rate === 0 ? 'closed loop' : `${run.rate}/s`}`;
  return { setup, target: target.name, mix: run.mix, rate: run.rate, figures, cpuMicros };
}

const conditions = await conditionsLine();
const trials: Trial[] = [];
for (let round = 1; round <= rounds; round++) {
  for (const target of targets) {
    if (only !== undefined && !only.includes(target.name)) continue;
    for (const run of target.runs) {
      const trial = await measure(target, run, round);
      trials.push(trial);
      console.error(`round ${round} ${trial.setup}: ${JSON.stringify(trial.figures)}`);
    }
  }
}
const table = trialsTable(trials, {
  'Per second': ({ figures }) => figures.perSecond,
  'p50 ms': ({ figures }) => figures.p50,
  'p99 ms': ({ figures }) => figures.p99,
  'CPU µs per request': ({ cpuMicros }) => cpuMicros,
  'Client CPU, % of a core': ({ figures }) => 100 * figures.loadCpu,
  Failed: ({ figures }) => figures.failed,
});
console.log(`${conditions}\n\n${table}`);

function compared(figure: (trial: Trial) => number): Samples {
  const peaks = trials.filter(({ mix, rate }) => mix === 'orders' && rate === 0);
  const valuesOf = (name: string): number[] => peaks.filter(({ target }) => target === name).map(figure);
  return { ours: valuesOf('sluice'), peer: valuesOf('fastify') };
}
await recordFigures('bench-rest', {
  peak: compared(({ figures }) => figures.perSecond),
  cpu: compared(({ cpuMicros }) => cpuMicros),
});
