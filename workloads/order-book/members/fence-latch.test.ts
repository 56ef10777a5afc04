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

test('a fence survives restarts, a missing report and another backup target, until it is deleted', async () => {
  expect(start().rejection()).toBeUndefined();
  for (const report of [{ isPresent: true, location: 'a' }, undefined, { isPresent: false, location: 'b' }]) {
    await start().observe(report);
    expect(start().rejection()?.code).toBe('SLUICE_FENCED');
  }
  await start().observe({ isPresent: false, location: 'a' });
  expect(start().rejection()).toBeUndefined();
});

test('a fence that cannot be stored takes effect, and is stored later', async () => {
  const latch = start();
  rmSync(folder, { recursive: true });
  await expect(latch.observe({ isPresent: true, location: 'a' })).rejects.toThrow('ENOENT');
  expect(latch.rejection()?.code).toBe('SLUICE_FENCED');
  mkdirSync(folder);
  await latch.observe(undefined);
  expect(start().location).toBe('a');
});
