import type { CodedError, ShutdownStep } from '@sluice/kit';
import { type Clock, every } from '@sluice/runtime/clock';
import { errors, hasCode } from '../errors.ts';
import type { BookStore } from '../log/book-store.ts';

const CHECK_MS = 1_000;

/**
 * Checks every second that the store's files are still in the data directory, and calls `onLost` if they are not. The
 * returned step checks once more and must run before the store closes, so that the final snapshot is not written to a
 * directory that has replaced the store's own.
 */
export function watchDirectory(clock: Clock, store: BookStore, onLost: (error: CodedError) => void): ShutdownStep {
  const check = async (): Promise<void> =>
    store.verifyFiles?.().catch((error: unknown) => {
      // Any other error means that the journal has failed, which orders and the liveness probe already report.
      if (hasCode(error, errors.directoryLost)) onLost(error);
    });
  const cancel = every(clock, CHECK_MS, () => void check());
  return {
    name: 'directory watch',
    run: () => {
      cancel();
      return check();
    },
  };
}
