import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { behaviorsOf, type Target } from './clients.ts';
import type { AbusiveClients } from './crowd.ts';
import { type Program, responds } from './program.ts';

export interface AbuseOptions {
  /** Maximum number of concurrent abusive connections. */
  readonly connections: number;
  /** How long each kind of abuse lasts. */
  readonly ms: number;
}

/** The effect on a program of one kind of abuse on one port. */
export interface AbuseResult {
  readonly target: string;
  readonly manner: string;
  /** Peak memory growth over the baseline measured before any abuse, in MiB. */
  readonly grownMB: number;
  readonly peakMB: number;
  /** Memory limit of the program's container, in MiB. */
  readonly limitMB: number;
  readonly failedProbes: number;
  readonly isAlive: boolean;
}

const MB = 2 ** 20;
const SAMPLE_MS = 50;

/** Runs every kind of abuse against every port of a program, one at a time, while polling its probes. */
export async function abuseProgram(program: Program, options: AbuseOptions): Promise<AbuseResult[]> {
  await warmUp(program);
  const before = program.residentBytes();
  const results: AbuseResult[] = [];
  for (const target of program.targets) {
    for (const manner of behaviorsOf(target)) results.push(await abuseOnce(program, before, target, manner, options));
  }
  return results;
}

/** Warms the program up, so that memory allocated for ordinary requests does not count as growth. */
async function warmUp({ probes }: Program): Promise<void> {
  for (let round = 0; round < 200; round++) await Promise.all(probes.map(responds));
}

async function abuseOnce(
  program: Program,
  before: number,
  target: Target,
  manner: string,
  { connections, ms }: AbuseOptions,
): Promise<AbuseResult> {
  let peak = 0;
  const sampler = setInterval(() => {
    peak = Math.max(peak, program.residentBytes());
  }, SAMPLE_MS);
  const clients: AbusiveClients = { target, manner, connections };
  const worker = new Worker(new URL('./crowd.ts', import.meta.url), { workerData: clients });
  // Loading the thread can take longer than `ms`, and Node.js can abort if it is terminated by then: nodejs/node#63323.
  await once(worker, 'message');
  let failedProbes = 0;
  const until = performance.now() + ms;
  do {
    const responses = await Promise.all(program.probes.map(responds));
    failedProbes += responses.filter((hasResponded) => !hasResponded).length;
    await new Promise((resolve) => setTimeout(resolve, SAMPLE_MS));
  } while (performance.now() < until);
  await worker.terminate();
  clearInterval(sampler);
  return {
    target: target.name,
    manner,
    grownMB: Math.round((peak - before) / MB),
    peakMB: Math.round(peak / MB),
    limitMB: program.limitMB,
    failedProbes,
    isAlive: await program.isAlive(),
  };
}
