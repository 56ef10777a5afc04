import { closeSync, fdatasyncSync, unlinkSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { openFileOfZeros } from './file-of-zeros.ts';

/**
 * Measures the best latency that the disk can achieve. Runs as a separate process with the arguments `<directory>
 * <bytes> <everyMs> <seconds>`. It writes and syncs `bytes` to a zero-filled file every `everyMs`, and busy-waits in
 * between like the benchmark's loop. Prints the milliseconds from each write's scheduled time to the end of its
 * fdatasync.
 */
const [directory = '', ...numbers] = process.argv.slice(2);
const [bytes = 0, everyMs = 0, seconds = 0] = numbers.map(Number);
const path = join(directory, 'disk');
const count = Math.floor((seconds * 1_000) / everyMs);
const file = openFileOfZeros(path, count * bytes);
const content = Buffer.alloc(bytes, 1);
const latencies: number[] = [];
const started = performance.now();
for (let index = 0; index < count; index++) {
  const due = started + index * everyMs;
  while (performance.now() < due);
  writeSync(file, content, 0, bytes, index * bytes);
  fdatasyncSync(file);
  latencies.push(performance.now() - due);
}
closeSync(file);
unlinkSync(path);
console.log(JSON.stringify(latencies));
