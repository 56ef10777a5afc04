import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** About 50,000 commands, for a pause of a third of a millisecond. */
const COLLECT_AFTER_BYTES = 2 << 20;

let collect: NodeJS.GCFunction | undefined;
let spentBytes = 0;

/**
 * Says that a buffer of so many bytes was made for one read or write. Orders make no objects, so V8 sees no reason to collect young garbage;
 * it lets such buffers pile up, and then walks the whole heap, every second or two. So the young generation is collected here, by their size.
 *
 * `transfer(0)` would free them at once. But from the first buffer that is detached, V8 checks for that at each access to any typed array
 * of the thread (decision 0031).
 */
export function spend(bytes: number): void {
  spentBytes += bytes;
  if (spentBytes < COLLECT_AFTER_BYTES) return;
  spentBytes = 0;
  if (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as NodeJS.GCFunction;
  }
  collect({ type: 'minor' });
}
