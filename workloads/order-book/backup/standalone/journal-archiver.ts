import { CodedError } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import { errors, hasCode } from '../../errors.ts';
import { disk } from '../../log/journal/disk.ts';
import { encodeHeader, type Frame } from '../../log/journal/frame.ts';
import { readJournal } from '../../log/journal/journal-reader.ts';
import { replayDirectory } from '../../log/replay.ts';
import { encodeExchange } from '../../log/snapshot.ts';
import type { Archive, Progress } from '../archive.ts';
import { type Point, snapshotName } from '../contents.ts';
import { type Resumption, resume } from '../resume.ts';
import { Housekeeper, isComplete } from '../service/housekeeper.ts';
import { Shipper } from '../service/shipper.ts';
import { digestOf, verifySnapshot } from '../verify.ts';
import { checkClaim, claimHistory, holdHistory, requireKey } from './own-history.ts';

export interface JournalArchiverOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly archive: Archive;
  /** The data directory of the order book. */
  readonly directory: string;
  readonly retentionMs: number;
}

const SNAPSHOT_MS = 86_400_000;
const TIDY_MS = 300_000;

/** Writes the journal of a standalone order book to a backup history. It only reads the journal. */
export class JournalArchiver {
  private readonly options: JournalArchiverOptions;
  private readonly shipper: Shipper;
  private readonly housekeeper: Housekeeper;
  /** The position after the last command that was queued for upload. */
  private progress: Progress;
  private enablesEncryption: boolean;
  private isCompared = false;
  private snapshotDueMs: number;
  private tidyDueMs = 0;

  private constructor(options: JournalArchiverOptions, resumption: Resumption) {
    const { end, needsSnapshot, state } = resumption;
    this.options = options;
    this.shipper = new Shipper(options.archive, options.clock, resumption);
    this.housekeeper = new Housekeeper({
      ...options,
      unencryptedThrough: () => this.shipper.encryptedSince?.sequence ?? 0,
      onFailure: (error) => options.log.error({ err: error }, 'a backup operation failed'),
    });
    this.progress = { entry: 0, epoch: 0, lastSequence: end.sequence, anchor: end.anchor };
    this.snapshotDueMs = needsSnapshot ? 0 : (state.takenMs ?? 0) + SNAPSHOT_MS;
    this.enablesEncryption = resumption.enablesEncryption;
  }

  /**
   * Claims the history for a journal that ends at command `sequence`. Rejects with SLUICE_BACKUP_OWNERSHIP or
   * SLUICE_BACKUP_DIVERGED if the backups have commands that it lacks, and with the errors of `resume`.
   */
  static async open(options: JournalArchiverOptions, sequence: number): Promise<JournalArchiver> {
    await claimHistory(options.archive, options.directory);
    const resumption = await resume({ ...options, verifies: true }, undefined);
    if (resumption.restored === undefined) await requireKey(options.archive);
    const archiver = new JournalArchiver(options, resumption);
    await archiver.queue(sequence);
    await holdHistory(options.archive, options.directory, 'start', options.clock.now());
    return archiver;
  }

  /**
   * Archives the commands through `applied`, after which the book had acknowledged none at its time. `onArchived` is
   * called as soon as every later restore will have them.
   */
  async archive(applied: Point, onArchived?: (sequence: number) => void): Promise<void> {
    const { archive, clock, directory } = this.options;
    await archive.fence.check();
    await holdHistory(archive, directory, 'run', clock.now());
    // Read no more of the journal while the backup target fails.
    await this.shipper.flush();
    await this.queue(applied.sequence);
    const hasNewKey = (await archive.keys()).current?.id !== this.shipper.key?.id;
    if (hasNewKey || clock.now() >= this.snapshotDueMs) await this.snapshot(applied.sequence);
    this.shipper.claim(applied, this.progress);
    await this.shipper.flush();
    if (!(await checkClaim(archive, directory))) {
      // The snapshots may be gone too.
      this.snapshotDueMs = 0;
      return claimHistory(archive, directory);
    }
    onArchived?.(applied.sequence);
    if (clock.now() < this.tidyDueMs) return;
    this.tidyDueMs = clock.now() + TIDY_MS;
    const contents = await this.housekeeper.list();
    if (!isComplete(contents)) this.snapshotDueMs = 0;
    await this.housekeeper.run(contents);
  }

  /** Lets another copy of the data directory start at once. Call it after the last `archive`. */
  async release(): Promise<void> {
    const { archive, clock, directory } = this.options;
    await holdHistory(archive, directory, 'stop', clock.now());
  }

  private async queue(throughSequence: number): Promise<void> {
    const { directory, log } = this.options;
    const { lastSequence } = this.progress;
    if (throughSequence < lastSequence) throw this.diverged(`it ends at command ${throughSequence}`);
    if (throughSequence === lastSequence && this.isCompared) return;
    // The first read starts with the last archived frame, in order to compare it.
    const afterSequence = this.isCompared ? lastSequence : Math.max(0, lastSequence - 1);
    try {
      await readJournal({ disk, directory, afterSequence, throughSequence, replay: (frame) => this.append(frame) });
      this.isCompared = true;
    } catch (error) {
      if (!hasCode(error, errors.journalGap)) throw error;
      if (lastSequence > 0) log.error(`the journal no longer has command ${lastSequence + 1}; a snapshot follows`);
      this.snapshotDueMs = 0;
    }
  }

  private append(frame: Frame): void {
    const header = Buffer.from(encodeHeader(frame));
    const anchor = { entry: 0, header: header.toString('hex') };
    const { lastSequence, anchor: archived = anchor } = this.progress;
    if (frame.firstSequence <= lastSequence) {
      if (anchor.header !== archived.header) throw this.diverged(`its command ${lastSequence} differs`);
      return;
    }
    this.progress = { entry: 0, epoch: frame.epoch, lastSequence: frame.firstSequence + frame.count - 1, anchor };
    this.shipper.append(frame.firstSequence, Buffer.concat([header, frame.payload]), this.progress);
  }

  private async snapshot(throughSequence: number): Promise<void> {
    const { archive, clock, directory, log } = this.options;
    const { exchange } = await replayDirectory({ disk, directory, throughSequence, warn: () => undefined });
    const [content, point] = [encodeExchange(exchange), { sequence: exchange.sequence, timeMs: clock.now() }];
    const { current: key } = await archive.keys();
    if (this.progress.lastSequence !== point.sequence)
      this.progress = { entry: 0, epoch: exchange.epoch, lastSequence: point.sequence };
    this.isCompared = true;
    if (this.enablesEncryption) this.shipper.encryptedSince = point;
    this.snapshotDueMs = 0;
    this.shipper.startSegment(this.progress, key);
    await archive.writeSnapshot(point, { progress: this.progress, content }, key);
    const unusable = await verifySnapshot(archive, point, digestOf(content));
    if (unusable !== undefined) {
      await archive.remove(snapshotName(point));
      throw unusable;
    }
    this.enablesEncryption = false;
    this.snapshotDueMs = point.timeMs + SNAPSHOT_MS;
    log.info({ sequence: point.sequence }, 'backup snapshot completed');
  }

  private diverged(reason: string): CodedError {
    const { archive, directory } = this.options;
    const message = `The journal in ${directory} does not continue the backups of ${archive.description}: ${reason}.`;
    return new CodedError(errors.backupDiverged, message, { members: { uid: archive.history } });
  }
}
