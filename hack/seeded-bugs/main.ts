/**
 * Plants each seeded bug and demands that the test named for it fails: proof that these tests can. An argument picks the
 * bugs with this text in their name, or of this guarantee. `--sample` keeps one bug per guarantee.
 */
import { parseArgs } from 'node:util';
import { seededBugs } from './bugs.ts';
import { judge } from './run.ts';
import { onePerGuarantee } from './sample.ts';

const LIMIT_MS = 18 * 60_000;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    // The tests have passed just now as they are, so each runs with its bugs only.
    'tests-pass': { type: 'boolean', default: false },
    sample: { type: 'boolean', default: false },
  },
});
const [wanted = ''] = positionals;
const matching = seededBugs.filter(({ name, guarantee }) => name.includes(wanted) || String(guarantee) === wanted);
const chosen = values.sample ? onePerGuarantee(matching) : matching;
const underWay = new Set<string>();
const started = performance.now();
function giveUp(): never {
  const seconds = Math.round((performance.now() - started) / 1000);
  console.error(`no end after ${seconds} s of: ${[...underWay].join('; ')}`);
  process.exit(1);
}
setTimeout(giveUp, LIMIT_MS).unref();
process.once('SIGTERM', giveUp);
const verdicts = await judge(chosen, underWay, values['tests-pass']);
for (const { bug, complaint } of verdicts) {
  console.log(`  ${complaint === undefined ? 'caught' : 'MISSED'}  ${bug.guarantee}  ${bug.name}`);
  if (complaint !== undefined) console.log(`          ${bug.caughtBy.test}: ${complaint}`);
}
const missed = verdicts.filter(({ complaint }) => complaint !== undefined);
const seconds = Math.round((performance.now() - started) / 1000);
console.log(`${verdicts.length - missed.length} of ${verdicts.length} seeded bugs are caught, in ${seconds} s`);
process.exitCode = missed.length === 0 ? 0 : 1;
