/**
 * Wraps the counter program to inject faults that signals cannot cause. The program itself has no hooks for them. The
 * FUSES environment variable names a folder. A file in it that is named after a move step, such as `after close`, kills
 * the first replica that reaches that step. LARGEST_BLOCK limits how many numbers the replica reserves at once.
 */
import { unlinkSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { join } from 'node:path';
import type { Copy } from '../../core/ledger-location.ts';
import { Pool, type PoolLimits } from '../../core/pool.ts';
import type { LedgerRecord } from '../../core/record.ts';
import { MovableLedger } from '../../ledger/movable-ledger.ts';

/** An IPC message that offsets the process's wall clock by `wallClockMs`, or blocks its event loop for `blockMs`. */
export type InjectedFault = { readonly wallClockMs: number } | { readonly blockMs: number };

/**
 * The writes that move a ledger between its Lease and an external store: `make` creates an inactive (closed) copy in
 * the store, `close` deactivates the source copy, and `open` activates the destination copy.
 */
type Write = 'make' | 'close' | 'open';
export type MoveStep = `${'before' | 'after'} ${Write}`;

const trueNow = Date.now;
process.on('message', (fault: InjectedFault) => {
  if ('wallClockMs' in fault) Date.now = () => trueNow() + fault.wallClockMs;
  else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, fault.blockMs);
});
// Exit with the parent process, so that no replica outlives its campaign.
process.once('disconnect', () => process.exit(1));
process.channel?.unref();

function crashIfTriggered(step: MoveStep): void {
  try {
    // Only one process can delete the trigger file, so only one replica crashes.
    unlinkSync(join(process.env.FUSES ?? '', step));
  } catch {
    return;
  }
  process.kill(process.pid, 'SIGKILL');
}

async function around<T>(write: Write, call: () => Promise<T>): Promise<T> {
  crashIfTriggered(`before ${write}`);
  const result = await call();
  crashIfTriggered(`after ${write}`);
  return result;
}

// The private methods of MovableLedger that are wrapped to trigger crashes. If they are renamed, no crash is triggered
// and the campaign fails.
const writes = MovableLedger.prototype as unknown as {
  createExternalCopy(home: Copy, signal: AbortSignal): Promise<unknown>;
  replace(copy: Copy, record: LedgerRecord, signal: AbortSignal): Promise<unknown>;
};
const { createExternalCopy, replace } = writes;
writes.createExternalCopy = function (home, signal) {
  return around('make', () => createExternalCopy.call(this, home, signal));
};
writes.replace = function (copy, record, signal) {
  const call = () => replace.call(this, copy, record, signal);
  const [wasOpen, isOpen] = [copy.snapshot.record, record].map(({ successor }) => successor === undefined);
  return wasOpen === isOpen ? call() : around(isOpen ? 'open' : 'close', call);
};

// A block normally lasts a minute or more at any request rate, so a short fault would rarely meet a reservation.
const largestBlock = Number(process.env.LARGEST_BLOCK);
if (largestBlock > 0) {
  const { blockSize } = Pool.prototype;
  Pool.prototype.blockSize = function (...parameters) {
    const pool = this as unknown as { limits: PoolLimits };
    pool.limits = { ...pool.limits, largestBlock };
    return blockSize.apply(this, parameters);
  };
}

await import('../../main.ts');
// Write the compile cache now. Node.js would write it only on a clean exit, and this process may be killed.
flushCompileCache();
