/**
 * Injects each seeded bug and requires its designated test to fail, which proves that the test can detect it. An
 * optional argument selects bugs by guarantee or by a substring of their name.
 */
import { parseArgs } from 'node:util';
import { seededBugs } from './bugs.ts';
import { checkBugs } from './run.ts';

const LIMIT_MS = 58 * 60_000;
const PROGRESS_MS = 30_000;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    // Skips the baseline run without bugs, because the unmodified tests have just passed.
    'tests-pass': { type: 'boolean', default: false },
  },
});
const [wanted = ''] = positionals;
const chosen = seededBugs.filter(({ name, guarantee }) => name.includes(wanted) || String(guarantee) === wanted);
const runningTests = new Set<string>();
const started = performance.now();
function exitWithRunningTests(): never {
  const seconds = Math.round((performance.now() - started) / 1000);
  console.error(`stopped after ${seconds} s while these tests were still running: ${[...runningTests].join('; ')}`);
  process.exit(1);
}
setTimeout(exitWithRunningTests, LIMIT_MS).unref();
setInterval(
  () => console.error(`still running: ${[...runningTests].join('; ') || 'loading tests'}`),
  PROGRESS_MS,
).unref();
process.once('SIGTERM', exitWithRunningTests);
const results = await checkBugs(chosen, runningTests, values['tests-pass']);
for (const { bug, problem } of results) {
  console.log(`  ${problem === undefined ? 'caught' : 'MISSED'}  ${bug.guarantee}  ${bug.name}`);
  if (problem !== undefined) console.log(`          ${bug.caughtBy.test}: ${problem}`);
}
const missed = results.filter(({ problem }) => problem !== undefined);
const seconds = Math.round((performance.now() - started) / 1000);
console.log(`${results.length - missed.length} of ${results.length} seeded bugs were caught in ${seconds} s`);
process.exitCode = missed.length === 0 ? 0 : 1;
