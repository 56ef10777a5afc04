import { existsSync, readFileSync } from 'node:fs';
import { rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { CodedError } from '@sluice/kit';
import type { Logger } from '@sluice/runtime/telemetry';
import { errors } from '../errors.ts';
import { disk } from '../log/journal/disk.ts';

/** The result of the backup pod's last check for a fence. */
export interface FenceReport {
  readonly isPresent: boolean;
  /** The location of the backup history that was checked. */
  readonly location: string;
}

/**
 * Records on the member's volume that a standby has replaced the order book. Only a report that the same fence was
 * deleted clears it, so restarts, outages and changes to `spec.backup` leave the order book stopped.
 */
export class FenceLatch {
  /** The location of the fenced backup history, or undefined if the order book may accept commands. */
  location: string | undefined;
  private isStored = true;
  private readonly path: string;
  private readonly log: Logger;

  constructor(path: string, log: Logger) {
    this.path = path;
    this.log = log;
    this.location = existsSync(path) ? readFileSync(path, 'utf8') : undefined;
  }

  /** Returns the error for every command while the order book is fenced. */
  rejection(): CodedError | undefined {
    if (this.location === undefined) return undefined;
    const message = 'The command was rejected because a standby has replaced this order book. Send it to the new site.';
    return new CodedError(errors.fenced, message);
  }

  /** Takes effect at once. Rejects if the volume cannot be written, and then retries the write at the next call. */
  async observe(report: FenceReport | undefined): Promise<void> {
    if (report?.isPresent === true && report.location !== this.location) {
      this.log.error({ backups: report.location }, 'a standby was promoted; rejecting all commands');
      this.location = report.location;
      this.isStored = false;
    } else if (report?.isPresent === false && report.location === this.location) {
      this.log.warn({ backups: report.location }, 'the fence was deleted; accepting commands again');
      this.location = undefined;
      this.isStored = false;
    }
    if (!this.isStored) await this.store();
  }

  private async store(): Promise<void> {
    const { path, location } = this;
    if (location === undefined) {
      await rm(path, { force: true });
    } else {
      await writeFile(`${path}.new`, location, { flush: true });
      await rename(`${path}.new`, path);
    }
    await disk.syncDirectory(dirname(path));
    this.isStored = true;
  }
}
