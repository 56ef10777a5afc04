import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLogger } from '@sluice/runtime/telemetry';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { FenceLatch } from './fence-latch.ts';
import { textsIn } from './volume-file.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'sluice-fence-'));
});
afterEach(() => rmSync(folder, { recursive: true }));
const start = () => new FenceLatch(textsIn(folder)('fenced'), createLogger('test', 'silent'));

test('a fence survives restarts, also when it is no longer reported', async () => {
  expect(start().rejection()).toBeUndefined();
  for (const report of ['a', undefined]) {
    await start().observe(report);
    expect(start().rejection()?.code).toBe('SLUICE_FENCED');
  }
});

test('a fence that cannot be stored takes effect, and is stored later', async () => {
  const latch = start();
  rmSync(folder, { recursive: true });
  await expect(latch.observe('a')).rejects.toThrow('ENOENT');
  expect(latch.rejection()?.code).toBe('SLUICE_FENCED');
  mkdirSync(folder);
  await latch.observe(undefined);
  expect(start().location).toBe('a');
});
