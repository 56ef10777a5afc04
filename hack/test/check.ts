/**
 * `make check`: what a change since main breaks, as far as half a minute tells. Lint, types, imports and generated files as a
 * whole, and the unit tests that the change reaches, nearest first, until the time is up. Says how many were left out.
 */
import { execFile } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { promisify } from 'node:util';
import { reachedBy, readImports } from './nearest.ts';
import { reports, root } from './run-stage.ts';
import { runSideBySide } from './side-by-side.ts';
import { sources, stages } from './stages.ts';
import { runUnitTests } from './unit-tests.ts';

/** From the start; what runs then gets a second or two to end. */
const LIMIT_MS = 26_000;

async function git(...args: readonly string[]): Promise<string[]> {
  const { stdout } = await promisify(execFile)('git', [...args], { cwd: root });
  return stdout.split('\n').filter((line) => line !== '');
}

/** Files that differ from where this branch left main, committed or not. */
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
console.log(`\n${changed.length} changed files reach ${tests.files} files of unit tests`);
if (tests.left > 0) console.log(`${tests.left} of them did not fit into the time: make unit runs all`);
console.log(`\n${all.reduce((sum, one) => sum + one.passed, 0)} passed, ${failed} failed`);
// A test that was cut off may still be busy.
process.exit(failed === 0 ? 0 : 1);
