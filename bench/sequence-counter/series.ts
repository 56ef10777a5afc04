import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { startPostgres } from '../../test-harness/servers/postgres.ts';
import { median } from '../../test-harness/statistics/statistics.ts';
import { rowsOf, urlOf } from '../../workloads/sequence-counter/testing/postgres.ts';
import type { Figures } from '../load/recorder.ts';
import { runBeside, startPinned } from '../order-book/pinned-book.ts';
import { conditionsLine } from '../order-book/report.ts';
import type { CounterLoad } from './load.ts';

// `make bench-counter SERIES=24000`: compares a Gapless family of many series with a single series, in one process.

const rounds = Number(process.env.ROUNDS || 3);
const many = Number(process.env.SERIES);
if (!Number.isSafeInteger(many) || many < 1) throw new RangeError('SERIES must be a positive whole number.');
const loads = [
  { name: `${many} series`, series: many },
  { name: 'One series of the family', series: 1 },
  { name: 'A counter without series or format', series: undefined },
] as const;

const conditions = await conditionsLine();
const postgres = await startPostgres();
const server = await startPinned(join(import.meta.dirname, 'server.ts'), ['sluice-gapless-series', urlOf(postgres)]);
const rates = loads.map((): number[] => []);
let failed = 0;
for (let round = 1; round <= rounds; round++) {
  for (const [index, { name, series }] of loads.entries()) {
    const load: CounterLoad = { port: server.port, connections: 64, seconds: 6, rate: 0, token: '', series };
    const figures = await runBeside<Figures>('../sequence-counter/load.ts', load);
    rates[index]?.push(figures.perSecond);
    failed += figures.failed;
    console.error(`round ${round} of ${rounds}, ${name}: ${JSON.stringify(figures)}`);
  }
}
const peakKib = Number(/VmHWM:\s+(\d+)/.exec(await readFile(`/proc/${server.pid}/status`, 'utf8'))?.[1]);
await server.stop();
const [stored] = await rowsOf(
  postgres,
  `SELECT count(*) AS series, count(*) FILTER (WHERE numbers <> last) AS with_gaps FROM (
    SELECT count(*) AS numbers, max(number) AS last FROM bench_ledger_numbers WHERE counter <> 'default' GROUP BY counter
  ) AS totals`,
);
await postgres.stop();

const [manyRates = []] = rates;
const rows = loads.map(({ name }, index) => {
  const own = rates[index] ?? [];
  const ratio = median(own.map((rate, round) => (manyRates[round] ?? 0) / rate));
  return `| ${name} | ${Math.round(median(own))} | ${ratio.toFixed(2)} |`;
});
console.log(`${conditions}

| Requests go to | Numbers per second | Rate of ${many} series, relative to this |
|---|--:|--:|
${rows.join('\n')}

Failed requests: ${failed}. Peak memory: ${Math.round(peakKib / 1024)} MiB. In the database: ${JSON.stringify(stored)}.`);
