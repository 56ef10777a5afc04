import { statfs } from 'node:fs/promises';
import { errors, hasCode } from '../errors.ts';

type Measure = (directory: string) => Promise<{ readonly bavail: number; readonly bsize: number }>;

/** This much new space indicates an expanded volume or deleted files. */
const FREED_BYTES = 1 << 20;

/**
 * Tracks whether the journal's volume is full. It is full from a write that fails for lack of space, until the free
 * space has grown or more has been written. One successful write proves nothing, because it may fit in the last block.
 */
export class VolumeState {
  private readonly directory: string;
  private readonly measure: Measure;
  /** Set while the volume is full: the least free space and the bytes written since the last failed write. */
  private full: { freeBytes: number; writtenBytes: number } | undefined;
  private isMeasuring = false;

  constructor(directory: string, measure: Measure = statfs) {
    this.directory = directory;
    this.measure = measure;
  }

  committed(bytes: number): void {
    if (this.full === undefined) return;
    this.full.writtenBytes += bytes;
    if (this.full.writtenBytes >= FREED_BYTES) this.full = undefined;
  }

  rejected(error: unknown): void {
    if (!hasCode(error, errors.diskFull)) return;
    this.full = { freeBytes: Number.POSITIVE_INFINITY, writtenBytes: 0 };
    void this.update();
  }

  /** Also starts a measurement for the next call. It does not wait, so a hung disk cannot block the caller. */
  isFull(): boolean {
    void this.update();
    return this.full !== undefined;
  }

  private async update(): Promise<void> {
    if (this.full === undefined || this.isMeasuring) return;
    this.isMeasuring = true;
    const usage = await this.measure(this.directory).catch(() => undefined);
    this.isMeasuring = false;
    if (usage === undefined || this.full === undefined) return;
    const freeBytes = usage.bavail * usage.bsize;
    if (freeBytes >= this.full.freeBytes + FREED_BYTES) this.full = undefined;
    else this.full.freeBytes = Math.min(this.full.freeBytes, freeBytes);
  }
}
