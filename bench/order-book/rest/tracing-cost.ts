// Compares the CPU time per REST order with and without tracing. The servers share one core, on which the kernel
// interleaves them, so that a change in the machine's speed affects all of them alike.

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { imageSources } from '../../../hack/build/images/sources.ts';
import { recordFigures } from '../../figures/record.ts';
import { type BundledProgram, bundled } from '../bundled.ts';
import { type PinnedServer, startPinnedBook } from '../pinned-book.ts';
import { conditionsLine } from '../report.ts';
import { runRestLoad } from './rest-orders.ts';

const rounds = Number(process.env.ROUNDS || 3);
const ROUND_SECONDS = 45;
/** Only one request in a hundred runs the SDK, so V8 needs this long to finish optimizing it. */
const WARM_UP_SECONDS = 110;

/** Unlike a median, it includes occasional work such as a major garbage collection. */
const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value) / values.length;

/** Returns the microseconds of CPU time per order. */
async function measure(server: PinnedServer, seconds: number, seed: number): Promise<number> {
  const before = server.cpuSeconds();
  const load = { mix: 'orders', rate: 0, connections: 64, warmUpSeconds: 0 } as const;
  const { total, failed } = await runRestLoad({ ...load, port: server.port, seconds, seed });
  if (failed > 0) throw new Error(`${failed} orders failed`);
  return ((server.cpuSeconds() - before) * 1e6) / total;
}

async function measureRounds(programs: Iterable<BundledProgram>): Promise<number[][]> {
  const servers: PinnedServer[] = [];
  try {
    for (const program of programs) servers.push(await startPinnedBook([], program));
    await Promise.all(servers.map((server) => measure(server, WARM_UP_SECONDS, 0)));
    const results: number[][] = [];
    for (let round = 1; round <= rounds; round++)
      results.push(await Promise.all(servers.map((server) => measure(server, ROUND_SECONDS, round))));
    return results;
  } finally {
    await Promise.all(servers.map((server) => server.stop()));
  }
}

let exportCount = 0;
const collector = createServer((request, response) => {
  exportCount++;
  request.resume().on('end', () => response.end());
});
await once(collector.listen(0, '127.0.0.1').unref(), 'listening');
const sampling = {
  OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${(collector.address() as AddressInfo).port}`,
  OTEL_TRACES_SAMPLER: 'parentbased_traceidratio',
  OTEL_TRACES_SAMPLER_ARG: '0.01',
};

const { entry } = imageSources['order-book'];
const programs = new Map<string, BundledProgram>();
const current = await bundled(entry, []);
programs.set('Off', current);
programs.set('1 in 100', { ...current, env: { ...current.env, ...sampling } });

console.log(await conditionsLine());
const results = await measureRounds(programs.values());
if (exportCount === 0) throw new Error('the traced order book exported no spans');
console.log('\n| Tracing | CPU per order (µs) | Mean cost (%) | Cost in each round (%) |\n|---|---|---|---|');
for (const [index, name] of [...programs.keys()].entries()) {
  const micros = results.map((round) => Number(round[index]));
  const costs = results.map((round) => (Number(round[index]) / Number(round[0]) - 1) * 100);
  const each = costs.map((cost) => cost.toFixed(1)).join(', ');
  console.log(`| ${name} | ${mean(micros).toFixed(1)} | ${mean(costs).toFixed(1)} | ${each} |`);
}
const microsOf = (name: string): number[] => results.map((round) => Number(round[[...programs.keys()].indexOf(name)]));
await recordFigures('bench-rest TRACING=1', { sampled: { ours: microsOf('1 in 100'), peer: microsOf('Off') } });
