/**
 * `make check`: reports within half a minute what the changes since main break. Runs the lint, type, import and
 * generated-file checks in full. Runs the affected unit tests, nearest first in the import graph, until the time limit,
 * and reports how many test files did not finish.
 */
import { execFile } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { promisify } from 'node:util';
import { reachedBy, readImports } from './nearest.ts';
import { reports, root } from './run-stage.ts';
import { runSideBySide } from './side-by-side.ts';
import { sources, stages } from './stages.ts';
import { runUnitTests } from './unit-tests.ts';

/** Time limit for the unit tests, measured from the start. It leaves a second or two for running work to finish. */
const LIMIT_MS = 26_000;

async function git(...args: readonly string[]): Promise<string[]> {
  const { stdout } = await promisify(execFile)('git', [...args], { cwd: root });
  return stdout.split('\n').filter((line) => line !== '');
}

/** Lists the files that differ from the merge base with main, including uncommitted and untracked files. */
async function changedFiles(): Promise<string[]> {
  const [base = 'HEAD'] = await git('merge-base', 'main', 'HEAD').catch(() => []);
  const [tracked, untracked] = await Promise.all([
    git('diff', '--name-only', '--no-renames', base),
    git('ls-files', '--others', '--exclude-standard'),
  ]);
  return [...tracked, ...untracked];
}

process.chdir(root);
mkdirSync(reports, { recursive: true });
const until = performance.now() + LIMIT_MS;
const changed = await changedFiles();
const concerned = stages(process.execPath, 'short').filter(({ quick, looksAt }) => {
  const isTouched = looksAt?.some((start) => changed.some((file) => file.startsWith(start))) ?? true;
  return quick === true && isTouched;
});
const [outcomes, tests] = await Promise.all([
  runSideBySide(concerned),
  readImports(sources).then((imports) => runUnitTests(reachedBy(changed, imports), until)),
]);
const all = [...outcomes.values(), tests];
const failed = all.reduce((sum, one) => sum + one.failed, 0);
console.log(`\n${changed.length} changed files affect ${tests.files} unit test files`);
if (tests.left > 0)
  console.log(`${tests.left} test files did not finish within the time limit; run \`make unit\` to run all of them`);
console.log(`\n${all.reduce((sum, one) => sum + one.passed, 0)} passed, ${failed} failed`);
// Exit explicitly, because a test that hit the time limit may still be running.
process.exit(failed === 0 ? 0 : 1);
