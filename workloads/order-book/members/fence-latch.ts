import { CodedError } from '@sluice/kit';
import type { Logger } from '@sluice/runtime/telemetry';
import { errors } from '../errors.ts';
import type { StoredText } from './volume-file.ts';

/** The result of the backup pod's last check for a fence. */
export interface FenceReport {
  readonly isPresent: boolean;
  /** The location of the backup history that was checked. */
  readonly location: string;
  /** The locations of the other histories that the check found without a fence. */
  readonly unfenced?: readonly string[];
}

/**
 * Records on the member's volume that a standby has replaced the order book. Only a report that the same fence was
 * deleted clears it, so restarts, outages and changes to `spec.backup` leave the order book stopped.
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

  /** Takes effect at once. Rejects if the volume cannot be written, and then retries the write at the next call. */
  observe(report: FenceReport | undefined): Promise<void> {
    const { location } = this;
    if (report?.isPresent === true && report.location !== location) {
      this.log.error({ backups: report.location }, 'a standby was promoted; rejecting all commands');
      return this.file.set(report.location);
    }
    const isDeleted =
      location !== undefined &&
      report?.isPresent === false &&
      [report.location, ...(report.unfenced ?? [])].includes(location);
    if (isDeleted) this.log.warn({ backups: location }, 'the fence was deleted; accepting commands again');
    return this.file.set(isDeleted ? undefined : location);
  }
}
