import { statfs } from 'node:fs/promises';
import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';

type Measure = (directory: string) => Promise<{ readonly bavail: number; readonly bsize: number }>;

/** The growth of the free space that indicates an expanded volume or deleted files. */
const FREED_BYTES = 1 << 20;

/**
 * Tracks whether the journal's volume is full. It is full from a write that fails for lack of space, until a write
 * succeeds or space is freed. The second rule lets the status recover while no client sends orders.
 */
export class VolumeState {
  private readonly directory: string;
  private readonly measure: Measure;
  /** Set while the volume is full, to the least free space since then. */
  private full: { freeBytes: number } | undefined;
  private isMeasuring = false;

  constructor(directory: string, measure: Measure = statfs) {
    this.directory = directory;
    this.measure = measure;
  }

  committed(): void {
    this.full = undefined;
  }

  rejected(error: unknown): void {
    if (!(error instanceof CodedError) || error.code !== errors.diskFull.code) return;
    this.full = { freeBytes: Number.POSITIVE_INFINITY };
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
