/**
 * The program of a replica, with the faults that no signal brings about. The program itself has no hooks for them.
 * FUSES names a folder: a file in it called as a step of a move, such as `after close`, ends the first replica that comes there.
 */
import { unlinkSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { join } from 'node:path';
import type { LedgerRecord } from '../../workloads/sequence-counter/core/record.ts';
import type { Copy } from '../../workloads/sequence-counter/core/whereabouts.ts';
import { MovableLedger } from '../../workloads/sequence-counter/ledger/movable-ledger.ts';

/** Sent to the process: sets its wall clock so far from the true time, or keeps its event loop from running. */
export type Sabotage = { readonly wallClockMs: number } | { readonly blockMs: number };

/** The writes of a move: a closed copy is made in the store, the open one is closed, the other one is opened. */
type Write = 'make' | 'close' | 'open';
export type MoveStep = `${'before' | 'after'} ${Write}`;

const trueNow = Date.now;
process.on('message', (sabotage: Sabotage) => {
  if ('wallClockMs' in sabotage) Date.now = () => trueNow() + sabotage.wallClockMs;
  else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, sabotage.blockMs);
});
// No replica outlives its campaign.
process.once('disconnect', () => process.exit(1));
process.channel?.unref();

function pass(step: MoveStep): void {
  try {
    // Only one process can.
    unlinkSync(join(process.env.FUSES ?? '', step));
  } catch {
    return;
  }
  process.kill(process.pid, 'SIGKILL');
}

async function around<T>(write: Write, call: () => Promise<T>): Promise<T> {
  pass(`before ${write}`);
  const result = await call();
  pass(`after ${write}`);
  return result;
}

// They are private. When they are called otherwise, no fuse blows, and the campaign fails.
const writes = MovableLedger.prototype as unknown as {
  makeAway(home: Copy, signal: AbortSignal): Promise<unknown>;
  replace(copy: Copy, record: LedgerRecord, signal: AbortSignal): Promise<unknown>;
};
const { makeAway, replace } = writes;
writes.makeAway = function (home, signal) {
  return around('make', () => makeAway.call(this, home, signal));
};
writes.replace = function (copy, record, signal) {
  const call = () => replace.call(this, copy, record, signal);
  const [wasOpen, isOpen] = [copy.snapshot.record, record].map(({ successor }) => successor === undefined);
  return wasOpen === isOpen ? call() : around(isOpen ? 'open' : 'close', call);
};

await import('../../workloads/sequence-counter/main.ts');
// Node would do it at a clean end only.
flushCompileCache();
