import { CodedError } from '@sluice/kit';
import type { Logger } from '@sluice/runtime/telemetry';
import { errors } from '../errors.ts';
import type { StoredText } from './volume-file.ts';

/**
 * Records on the member's volume that a standby has replaced the order book. Nothing clears the record, because a fence
 * that is missing later may have expired while the standby still runs. A demotion or a restore replaces the volume.
 */
export class FenceLatch {
  private readonly file: StoredText;
  private readonly log: Logger;

  constructor(file: StoredText, log: Logger) {
    this.file = file;
    this.log = log;
  }

  /** The location of the fenced backup history, or undefined if the order book may accept commands. */
  get location(): string | undefined {
    return this.file.text;
  }

  /** Returns the error for every command while the order book is fenced. */
  rejection(): CodedError | undefined {
    if (this.location === undefined) return undefined;
    const message = 'The command was rejected because a standby has replaced this order book. Send it to the new site.';
    return new CodedError(errors.fenced, message);
  }

  /**
   * `reported` is the location of a fence that the backup pod or another member reports. It takes effect at once.
   * Rejects if the volume cannot be written, and then retries the write at the next call.
   */
  observe(reported: string | undefined): Promise<void> {
    if (reported !== undefined && this.location === undefined)
      this.log.error({ backups: reported }, 'a standby was promoted; rejecting all commands');
    return this.file.set(reported ?? this.location);
  }
}
