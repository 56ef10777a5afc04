import { join } from 'node:path';
import { expect, test } from 'vitest';
import { syncDirectory, syncDirectoryBlocking } from './sync-directory.ts';

const missing = join(import.meta.dirname, 'missing');

test.for(['linux', 'darwin'] as const)('a directory that cannot be synced is an error on %s', async (platform) => {
  await expect(syncDirectory(missing, platform)).rejects.toThrow('ENOENT');
  expect(() => syncDirectoryBlocking(missing, platform)).toThrow('ENOENT');
});

test('a directory is not opened on Windows, which cannot sync it', async () => {
  await expect(syncDirectory(missing, 'win32')).resolves.toBeUndefined();
  expect(() => syncDirectoryBlocking(missing, 'win32')).not.toThrow();
});
