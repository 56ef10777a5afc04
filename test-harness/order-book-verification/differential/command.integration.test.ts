import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { byTier } from '../../tier.ts';

const main = join(import.meta.dirname, 'main.ts');

it('engine and reference matcher agree on the messages of ten seeds', async () => {
  const messages = byTier({ short: 100_000, long: 1_000_000 });
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [
    main,
    '--messages',
    `${messages}`,
    '--seeds',
    '10',
  ]);
  expect(stderr.trimEnd().split('\n')).toHaveLength(10);
  expect(JSON.parse(stdout)).toMatchObject({ messages, seeds: 10, differences: 0 });
}, 600_000);

it.each([
  ['--seeds', '0'],
  ['--messages', 'many'],
  ['--first', '1.5'],
])('%s %s is rejected', async (...args) => {
  const failed = promisify(execFile)(process.execPath, [main, ...args]);
  await expect(failed).rejects.toMatchObject({ code: 2, stdout: '' });
});
