import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { isStale } from './lock.ts';
import { processStart } from './process.ts';

test('a lock is stale if its process has exited, its PID was reused, or it cannot be parsed', () => {
  const content = JSON.stringify({ pid: 7, start: '100', doing: 'x' });
  expect(isStale(content, () => '100')).toBe(false);
  expect(isStale(content, () => undefined)).toBe(true);
  expect(isStale(content, () => '200')).toBe(true);
  expect(isStale('{"pid":', () => '100')).toBe(true);
});

test('only a running process has a start time', () => {
  expect(processStart(process.pid)).toMatch(/^\d+$/);
  const { pid } = spawnSync('true');
  expect(processStart(pid)).toBeUndefined();
});

test('macOS: without /proc, the lock of a running process is not stale', () => {
  const startOf = (pid: number) => processStart(pid, 'darwin');
  const lockOf = (pid: number, start: string | undefined) => JSON.stringify({ pid, start, doing: 'x' });
  const start = startOf(process.pid);
  expect(start).toMatch(/\d\d:\d\d:\d\d \d{4}$/);
  expect(isStale(lockOf(process.pid, start), startOf)).toBe(false);
  expect(isStale(lockOf(spawnSync('true').pid, start), startOf)).toBe(true);
});
