import type { Frame } from './frame.ts';

/**
 * A single-writer, write-ahead log of commands, and the authoritative record of their order. Another kind of log, such
 * as a replicated stream, can replace the file implementation through this interface.
 */
export interface Journal {
  /** The sequence number of the last durable command, or 0 if there is none. */
  readonly lastSequence: number;
  /**
   * Appends the commands after `lastSequence`. Resolves when they are on stable storage, and only then may they be
   * acknowledged. Rejects with SLUICE_DISK_FULL if nothing was written, in which case a later append may succeed.
   * Rejects with SLUICE_JOURNAL_FAILED if the outcome is unknown, after which this journal rejects all appends.
   */
  append(frame: Frame): Promise<void>;
  /** Discards the commands up to and including `sequence`, which no retained snapshot needs. */
  discardThrough(sequence: number): Promise<void>;
  /** Rejects with SLUICE_DIRECTORY_LOST if the files that the journal has open were deleted, moved or replaced. */
  verifyFiles?(): Promise<void>;
  close(): Promise<void>;
}
