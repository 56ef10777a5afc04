import { closeSync, fdatasyncSync, unlinkSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { generateLoad } from '../../load/pacer.ts';
import { openFileOfZeros } from './file-of-zeros.ts';

/**
 * Measures the best latency that the disk can achieve. Runs as a separate process with the arguments `<directory>
 * <bytes> <everyMs> <seconds>`. It writes and syncs `bytes` to a zero-filled file every `everyMs`, and busy-waits in
 * between like the benchmark's loop. Prints the latency from each write's scheduled time to the end of its
 * fdatasync.
 */
const [directory = '', ...numbers] = process.argv.slice(2);
const [bytes = 0, everyMs = 0, seconds = 0] = numbers.map(Number);
const path = join(directory, 'disk');
const count = Math.ceil((seconds * 1_000) / everyMs);
const file = openFileOfZeros(path, count * bytes);
const content = Buffer.alloc(bytes, 1);
let written = 0;
const figures = await generateLoad({ rate: 1_000 / everyMs, seconds, warmUpSeconds: 0, spins: true }, 1, async () => {
  writeSync(file, content, 0, bytes, written++ * bytes);
  fdatasyncSync(file);
  return 'done';
});
closeSync(file);
unlinkSync(path);
console.log(JSON.stringify(figures));
