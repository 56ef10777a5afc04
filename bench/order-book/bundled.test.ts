import { join } from 'node:path';
import { expect, test } from 'vitest';
import { bundled } from './bundled.ts';

test('a benchmark program runs as a bundle with the environment of the order book Dockerfile', async () => {
  const { command, env } = await bundled(join(import.meta.dirname, 'one-core.ts'), ['an argument'], ['--a-flag']);
  expect(command).toEqual([
    process.execPath,
    '--a-flag',
    expect.stringMatching(/\/bundles\/one-core\/one-core\.js$/),
    'an argument',
  ]);
  expect(env).toMatchObject({ GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1' });
  expect(env).not.toHaveProperty('APP_VERSION');
});
