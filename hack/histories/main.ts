/**
 * `make check-histories FILE=…`: decides what a service that hands out numbers has kept, from what its clients recorded. Prints one line of JSON.
 * Exits with 1 when the guarantee that is required does not hold, and with 2 when the file is no history.
 */
import { open } from 'node:fs/promises';
import { parseArgs } from 'node:util';
import {
  findInversions,
  findSessionInversions,
  type Observation,
} from '../../workloads/sequence-counter/load/checkers.ts';
import { countOf, oneOf } from '../deploy/ground.ts';
import { guarantees, judgeHistory, lineOf, readHistory } from './history.ts';

async function read(file: string): Promise<Observation[]> {
  try {
    if (file === '') throw new Error('name a file with FILE=…');
    return await readHistory((await open(file)).readLines());
  } catch (error) {
    console.error(
      `No history in "${file}": ${(error as Error).message}. See docs/sequence-counter/history-checker.md.`,
    );
    process.exit(2);
  }
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { require: { type: 'string', default: 'unique' }, step: { type: 'string', default: '1' } },
});
const required = oneOf('require', guarantees, values.require);
const step = BigInt(countOf('step', values.step, 1e9));
const history = await read(positionals[0] ?? '');
const verdict = judgeHistory(history, step);
if (!verdict[required]) {
  process.exitCode = 1;
  const first = (required === 'session' ? findSessionInversions : findInversions)(history).at(-1);
  if (first !== undefined) console.error(`${lineOf(first.after)} was asked for after ${lineOf(first.before)}`);
}
console.log(JSON.stringify(verdict));
