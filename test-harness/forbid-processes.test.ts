import { execFile, spawn, spawnSync } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

test.each([
  ['spawn', () => spawn('true')],
  ['spawnSync', () => spawnSync('true')],
  ['a promisified execFile', () => promisify(execFile)('true')],
])('a unit test cannot start a process with %s', async (_name, start) => {
  await expect(async () => start()).rejects.toThrow('A unit test cannot start a process (true)');
});
