/** `make bench-micro`: benchmarks each part of the runtime in a separate process. */

import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { recordFigures } from '../../figures/record.ts';

type Report = Readonly<Record<string, unknown>>;

const benches: readonly (readonly string[])[] = [
  ['queue.ts'],
  ['ingest.ts'],
  ['ingest.ts', '--plain'],
  ['ingest.ts', '--metadata'],
  ['--expose-gc', 'sync.ts'],
  ['--expose-gc', 'sync.ts', '--metadata'],
  ['transport.ts'],
];

/** Runs one benchmark and prints its text. Resolves to its JSON lines. */
async function run(args: readonly string[]): Promise<Report[]> {
  const path = args.map((arg) => (arg.endsWith('.ts') ? join(import.meta.dirname, arg) : arg));
  const child = spawn(process.execPath, path, { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  const lines: Report[] = [];
  for await (const line of createInterface({ input: child.stdout })) {
    if (line.startsWith('{')) lines.push(JSON.parse(line));
    else console.log(line);
  }
  const code = await ended;
  if (code !== 0) throw new Error(`${args.join(' ')} exited with code ${code}`);
  return lines;
}

const lines: Report[] = [];
for (const args of benches) lines.push(...(await run(args)));
const valuesOf = (name: string, figure: string): number[] =>
  lines.filter(({ bench }) => bench === name).map((line) => Number(line[figure]));
await recordFigures('bench-micro', {
  queue: { ours: [Math.min(...valuesOf('queue', 'keysPerSecondWithMetrics'))] },
  events: { ours: valuesOf('ingest', 'perCpuSecond') },
  syncCpu: { ours: valuesOf('sync', 'cpuSeconds') },
  cache: { ours: valuesOf('sync', 'megabytes') },
  metadataCache: { ours: valuesOf('sync metadata', 'megabytes') },
  requests: { ours: [Math.max(...valuesOf('get sluice', 'perSecond'))] },
});
