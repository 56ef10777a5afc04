import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { ShutdownStep } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { Exchange } from '../../exchange/exchange.ts';
import type { Point } from '../contents.ts';
import type { StandaloneLocation } from './flags.ts';

export interface BackupThreadData {
  readonly location: StandaloneLocation;
  readonly directory: string;
  readonly logLevel: string;
}

/** The commands that the book has applied. The thread ends after archiving the last such message. */
export interface ToBackupThread extends Point {
  readonly isLast: boolean;
}

/** In the container image, each thread is a separate JavaScript bundle. */
const source = import.meta.url.endsWith('.ts') ? './journal-backup-thread.ts' : './journal-backup-thread.js';
const STEP_MS = 5_000;
/** How long a shutdown waits for the backup target. The next start archives the rest. */
const LAST_STEP_MS = 10_000;

/** Starts backing up the journal in a worker thread. Returns the step that archives the last commands. */
export function startBackupThread(workerData: BackupThreadData, exchange: Exchange, clock: Clock): ShutdownStep {
  // An error event without a listener ends the process, which is right for a book that has silently lost its backups.
  const worker = new Worker(new URL(source, import.meta.url), { workerData });
  let cancel = (): void => undefined;
  const post = (isLast: boolean): void => {
    worker.postMessage({ sequence: exchange.sequence, timeMs: clock.now(), isLast } satisfies ToBackupThread);
    cancel = isLast
      ? clock.setTimer(LAST_STEP_MS, () => worker.terminate())
      : clock.setTimer(STEP_MS, () => post(false));
  };
  post(false);
  const run = async (): Promise<void> => {
    cancel();
    post(true);
    await once(worker, 'exit');
    cancel();
  };
  return { name: 'backups', run };
}
