/**
 * `make check-histories FILE=…`: checks which guarantees a service that issues numbers has met, based on the history
 * that its clients recorded. Prints one line of JSON. Exits with 1 if the required guarantee is violated, and with 2 if
 * the file is not a valid history.
 */
import { open } from 'node:fs/promises';
import { parseArgs } from 'node:util';
import { singleLine } from '@sluice/kit';
import { countOf, oneOf } from '../../../../test-harness/flags.ts';
import { findInversions, findSessionInversions, type Observation } from '../load/checkers.ts';
import { checkHistory, guarantees, lineOf } from './history.ts';
import { readHistory } from './read-history.ts';

async function read(file: string, step: bigint): Promise<Observation[]> {
  try {
    if (file === '') throw new Error('specify a file with FILE=<path>');
    return await readHistory((await open(file)).readLines(), step);
  } catch (error) {
    console.error(
      `Cannot read a history from "${singleLine(file)}": ${singleLine((error as Error).message)}. See docs/sequence-counter/history-checker.md.`,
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
const history = await read(positionals[0] ?? '', step);
const verdict = checkHistory(history, step);
if (!verdict[required]) {
  process.exitCode = 1;
  const first = (required === 'session' ? findSessionInversions : findInversions)(history).at(-1);
  if (first !== undefined)
    console.error(
      `Ordering violation: request ${singleLine(lineOf(first.after))} started after ${singleLine(lineOf(first.before))} had finished, but received a smaller number.`,
    );
}
console.log(JSON.stringify(verdict));
