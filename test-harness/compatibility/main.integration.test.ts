import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { LONG_TAG } from '../tier.ts';
import { readSnapshot, writeSnapshot } from './snapshot.ts';

const folder = mkdtempSync(join(tmpdir(), 'sluice-compatibility-'));
afterAll(() => rmSync(folder, { recursive: true }));

const run = (...args: string[]) =>
  spawnSync(process.execPath, [join(import.meta.dirname, 'main.ts'), ...args], { encoding: 'utf8' });

test('--update refuses to record the removal of a metric, and leaves the snapshot unchanged', {
  tags: LONG_TAG,
}, () => {
  const committed = readSnapshot(join(import.meta.dirname, 'snapshot'));
  const snapshot = { ...committed, metrics: { ...committed.metrics, retired_total: { type: 'counter', labels: [] } } };
  writeSnapshot(folder, snapshot);
  const { status, stderr } = run('--update', '--snapshot', folder);
  expect(stderr).toContain('metric retired_total: was removed or renamed.');
  expect(stderr).toContain('Found 1 breaking API change. The snapshot was not updated.');
  expect(status).toBe(1);
  expect(readSnapshot(folder)).toEqual(snapshot);
});

test.for([
  [['--accept', 'make target test'], '--accept requires --update.'],
  [['--snapshot', join(folder, 'missing')], 'Restore the file from git.'],
  [['--updat'], "Unknown option '--updat'"],
] as const)('%j fails with a message', ([args, message]) => {
  expect(run(...args)).toMatchObject({ status: 1, stderr: expect.stringContaining(message) });
});
