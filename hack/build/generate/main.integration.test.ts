import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { LONG_TAG } from '../../../test-harness/tier.ts';

function run(...args: string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [join(import.meta.dirname, 'main.ts'), ...args], {
    encoding: 'utf8',
  });
  return { status, stdout, stderr };
}

// This test runs only in the long tier, because the `generated` stage of every test tier runs the same command.
test('--check is silent and succeeds when nothing differs', { tags: LONG_TAG }, () => {
  expect(run('--check')).toEqual({ status: 0, stdout: '', stderr: '' });
});

test('an unknown flag prints one line to stderr and exits with code 2', () => {
  const { status, stdout, stderr } = run('--chekc');
  expect({ status, stdout }).toEqual({ status: 2, stdout: '' });
  expect(stderr).toMatch(/^generate: .*--chekc.*\n$/);
});
