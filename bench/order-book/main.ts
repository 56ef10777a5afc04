import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { recordFigures } from '../figures/record.ts';
import { engineSamples, rateOf, type Trial } from './engine-samples.ts';
import { engines, findWorkloads, prepare } from './engines.ts';
import type { Pass } from './passes.ts';
import { conditionsLine, trialsTable } from './report.ts';

const run = promisify(execFile);
const rounds = Number(process.env.ROUNDS || 5);
// make exports an empty ONLY when none is given.
const only = process.env.ONLY ? process.env.ONLY.split(',') : undefined;
const selected = engines.filter(({ name }) => only === undefined || only.some((part) => name.includes(part)));

prepare(selected);
const workloads = findWorkloads();
/** The first pass over each workload. It is Sluice's, unless ONLY omits Sluice. */
const expected = new Map<string, Pass | undefined>();

/** Returns a note for the row of an engine that did other work than the first engine did on this workload. */
function remark(workload: string, [pass]: readonly Pass[]): string {
  const reference = expected.get(workload) ?? pass;
  expected.set(workload, reference);
  if (pass?.messages !== reference?.messages) return ' (timed out)';
  return pass?.fills === reference?.fills ? '' : ' (different trades)';
}

const conditions = await conditionsLine();
const trials: (Trial & { readonly setup: string })[] = [];
for (let round = 1; round <= rounds; round++) {
  for (const workload of workloads) {
    for (const engine of selected) {
      const [program, ...args] = engine.command(workload);
      const { stdout } = await run(program, args);
      const passes = JSON.parse(stdout) as Pass[];
      const setup = `${engine.name}: ${workload.name}${remark(workload.name, passes)}`;
      trials.push({ setup, engine: engine.name, round, passes });
      console.error(`round ${round} ${setup}: ${passes.length} passes`);
    }
  }
}
console.log(`${conditions}\n\n${trialsTable(trials, { 'Messages per second': rateOf })}`);
if (process.env.WORKLOADS) await recordFigures('bench-engine', engineSamples(trials));
