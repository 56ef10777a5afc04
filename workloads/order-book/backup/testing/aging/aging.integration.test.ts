import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { LONG_TAG } from '../../../../../test-harness/tier.ts';
import { type AgingResult, violations } from './aging.ts';

test('objects, requests, memory and lag stay bounded as backups age under a 256 MB heap', {
  tags: LONG_TAG,
  timeout: 1_200_000,
}, async () => {
  const [days, retentionDays] = [10, 7];
  const program = ['--expose-gc', '--max-old-space-size=256', join(import.meta.dirname, 'main.ts')];
  const args = ['--days', String(days), '--retention-days', String(retentionDays)];
  const result: AgingResult = JSON.parse((await promisify(execFile)(process.execPath, [...program, ...args])).stdout);
  expect(violations(result)).toEqual([]);
  // The backup target should hold one snapshot and one log segment per hour, plus the last five minutes of unmerged
  // segments and watermark objects.
  expect(result.objects).toBeLessThan(2 * 24 * retentionDays + 150);
});
