import { CodedError } from '@sluice/kit';
import { errors, hasCode } from '../../errors.ts';
import type { Batch, CommandLog } from '../command-log.ts';
import type { Journal } from './journal.ts';

/** The command log of an unreplicated book. It writes one group commit at a time to the journal. */
export class JournalLog implements CommandLog {
  readonly epoch: number;
  readonly depth = 1;
  failure: CodedError | undefined;
  private readonly journal: Journal;

  constructor(journal: Journal, epoch: number) {
    this.journal = journal;
    this.epoch = epoch;
  }

  propose(batch: Batch): void {
    const { journal, epoch } = this;
    const { count, payload } = batch;
    journal.append({ firstSequence: journal.lastSequence + 1, epoch, count, payload }).then(
      () => batch.committed(),
      (error: unknown) => {
        // A full disk is not a permanent failure: a later append can succeed after space is freed.
        if (!hasCode(error, errors.diskFull)) this.failure = permanentFailure(error);
        batch.rejected(error);
      },
    );
  }
}

function permanentFailure(error: unknown): CodedError {
  if (error instanceof CodedError) return error;
  return new CodedError(
    errors.journalFailed,
    'The journal failed with an unexpected error. Check the logs, then restart the order book.',
    { cause: error },
  );
}
