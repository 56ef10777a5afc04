import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { CodedError, type ShutdownStep } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import { errors } from '../../errors.ts';
import type { Exchange } from '../../exchange/exchange.ts';
import { ArchivedSequence } from '../archived-sequence.ts';
import type { Point } from '../contents.ts';
import type { Problem } from '../service/lease-report.ts';
import type { StandaloneLocation } from './flags.ts';

export interface BackupThreadData {
  readonly location: StandaloneLocation;
  readonly directory: string;
  readonly logLevel: string;
  readonly allowMissingBackups: boolean;
}

/** The commands that the book has applied. The thread responds to `check`, and ends after `last`. */
export interface ToBackupThread extends Point {
  readonly step: 'check' | 'archive' | 'last';
}

export interface FromBackupThread {
  /** The last command that a restore would get. */
  readonly archived?: number;
  /** Why the data directory must not serve. */
  readonly refusal?: Problem;
}

/** In the container image, each thread is a separate JavaScript bundle. */
const source = import.meta.url.endsWith('.ts') ? './journal-backup-thread.ts' : './journal-backup-thread.js';
const STEP_MS = 5_000;
/** How long a shutdown waits for the backup target. The next start archives the rest. */
const LAST_STEP_MS = 10_000;

/** Backs up the journal of a standalone order book in a worker thread. */
export class BackupThread {
  readonly archived: ArchivedSequence;
  private readonly workerData: BackupThreadData;
  private readonly clock: Clock;
  private worker: Worker | undefined;

  constructor(workerData: BackupThreadData, clock: Clock) {
    this.workerData = workerData;
    this.clock = clock;
    this.archived = new ArchivedSequence(clock);
  }

  /** Rejects unless the data continues the current history of the backups. Call it before the book listens. */
  async admit(exchange: Exchange): Promise<void> {
    // An error event without a listener ends the process, which is right for a book that has silently lost its backups.
    this.worker = new Worker(new URL(source, import.meta.url), { workerData: this.workerData });
    this.post(exchange, 'check');
    const [{ refusal }] = (await once(this.worker, 'message')) as [FromBackupThread];
    if (refusal !== undefined) throw errorOf(refusal);
  }

  /** Starts archiving, and returns the step that archives the last commands. */
  start(exchange: Exchange, onRefusal: (error: Error) => void): ShutdownStep {
    const { clock, archived } = this;
    const worker = this.worker as Worker;
    worker.on('message', (message: FromBackupThread) => {
      if (message.refusal !== undefined) onRefusal(errorOf(message.refusal));
      archived.advance(message.archived ?? 0);
    });
    let cancel = (): void => undefined;
    const archive = (): void => {
      cancel();
      this.post(exchange, 'archive');
      cancel = clock.setTimer(STEP_MS, archive);
    };
    archived.onWait = archive;
    archive();
    const run = async (): Promise<void> => {
      cancel();
      archived.onWait = () => undefined;
      this.post(exchange, 'last');
      cancel = clock.setTimer(LAST_STEP_MS, () => worker.terminate());
      await once(worker, 'exit');
      cancel();
    };
    return { name: 'backups', run };
  }

  private post({ sequence }: Exchange, step: ToBackupThread['step']): void {
    this.worker?.postMessage({ sequence, timeMs: this.clock.now(), step } satisfies ToBackupThread);
  }
}

function errorOf({ code, message }: Problem): Error {
  const kind = Object.values(errors).find((one) => one.code === code);
  return kind === undefined ? new Error(message) : new CodedError(kind, message);
}
