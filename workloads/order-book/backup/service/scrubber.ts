import type { Clock } from '@sluice/runtime/clock';
import { errors, hasCode } from '../../errors.ts';
import type { Archive } from '../archive.ts';
import { type Contents, segmentName, snapshotName } from '../contents.ts';

export interface ScrubberOptions {
  readonly clock: Clock;
  readonly archive: Archive;
  /** The names of the damaged objects. The scrubber adds to them, and removes an object that is intact again. */
  readonly damaged: Set<string>;
  readonly onFailure: (error: Error) => void;
}

/** The limits of one pass. An object that exceeds the bytes is paid for by the passes after it. */
const PASS_BYTES = 16 << 20;
const PASS_OBJECTS = 100;
/** The minimum interval between two reads of the same object. */
const ROUND_MS = 3_600_000;

/** Reads the retained objects again, a few at a time, so that damage is found before a restore needs them. */
export class Scrubber {
  private readonly options: ScrubberOptions;
  /** The name of the last object that this round has read. */
  private cursor = '';
  private roundAtMs = Number.NEGATIVE_INFINITY;
  private creditBytes = 0;

  constructor(options: ScrubberOptions) {
    this.options = options;
  }

  /** Rejects if the backup target fails, which says nothing about an object. */
  async run({ snapshots, segments, unusable }: Contents): Promise<void> {
    const { clock, damaged } = this.options;
    this.creditBytes = Math.min(0, this.creditBytes) + PASS_BYTES;
    if (this.cursor === '') {
      if (clock.monotonic() < this.roundAtMs + ROUND_MS) return;
      this.roundAtMs = clock.monotonic();
    }
    const known = unusable.map(({ name }) => name).filter((name) => damaged.has(name));
    const names = [...snapshots.map(snapshotName), ...segments.map(segmentName), ...known];
    const left = names.filter((name) => name > this.cursor).toSorted();
    for (const [count, name] of left.entries()) {
      if (count === PASS_OBJECTS || this.creditBytes <= 0) return;
      // Advance first, so that an object that always fails does not hide the later ones.
      this.cursor = name;
      await this.check(name);
    }
    this.cursor = '';
  }

  private async check(name: string): Promise<void> {
    const { archive, damaged, onFailure } = this.options;
    const { bytes, problem } = await archive.inspect(name);
    this.creditBytes -= bytes;
    if (problem === undefined) damaged.delete(name);
    if (!hasCode(problem, errors.backupDamaged) || problem.members.mayBeIntact === true || damaged.has(name)) return;
    damaged.add(name);
    onFailure(problem);
  }
}
