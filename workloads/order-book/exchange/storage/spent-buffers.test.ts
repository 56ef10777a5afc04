import { expect, test } from 'vitest';
import { spend } from './spent-buffers.ts';

const READ_BYTES = 64 << 10;
const MIB = 1 << 20;

test('collects read buffers even when nothing else triggers garbage collection', () => {
  let least = Number.POSITIVE_INFINITY;
  let most = 0;
  for (let reads = 0; reads < 2_000; reads++) {
    spend(Buffer.allocUnsafeSlow(READ_BYTES).length);
    if (reads % 16 !== 0) continue;
    const { arrayBuffers } = process.memoryUsage();
    least = Math.min(least, arrayBuffers);
    most = Math.max(most, arrayBuffers - least);
  }
  expect(most / MIB).toBeLessThan(16);
});
