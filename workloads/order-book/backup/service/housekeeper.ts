import type { Clock } from '@sluice/runtime/clock';
import { errors, hasCode } from '../../errors.ts';
import { type Archive, framesAfter, isUnencrypted, type StoredPayload } from '../archive.ts';
import { type Contents, expired, reachOf, type Segment, segmentAfter, segmentName } from '../contents.ts';
import { planMerges } from '../merge-plan.ts';
import { Scrubber } from './scrubber.ts';

export interface HousekeeperOptions {
  readonly clock: Clock;
  readonly archive: Archive;
  readonly retentionMs: number;
  /**
   * Returns the sequence number of the last command that may be stored unencrypted even though encryption is enabled.
   */
  readonly unencryptedThrough: () => number;
  /** Called when an object is damaged or a deletion is refused. Housekeeping continues in both cases. */
  readonly onFailure: (error: Error) => void;
}

/** The limits on the work of one housekeeping pass. The next pass does the remaining work. */
const MAX_READS = 2_000;
const MAX_DELETIONS = 10_000;
const MAX_REFUSALS = 10;
/** Uncompressed size at which a merged segment is closed. */
const MAX_CONTENT_BYTES = 16 << 20;
/**
 * The interval after which deletions that the backup target refused, and merges that were not possible, are retried.
 */
const RETRY_MS = 86_400_000;

/** Adjacent log segments with the same encryption key, which have been read in order to be merged. */
interface Run {
  readonly parts: Segment[];
  readonly chunks: Uint8Array[];
  bytes: number;
  newest: StoredPayload;
}

/** Merges small segments, deletes expired objects and checks the others. A segment is deleted only after its replacement has been read back. */
export class Housekeeper {
  /** Names of the objects that were found to be damaged. */
  readonly damaged = new Set<string>();
  private readonly options: HousekeeperOptions;
  /** The backup objects whose deletion failed, and the runs of log segments whose merge failed. */
  private readonly postponed = new Set<string>();
  private readonly scrubber: Scrubber;
  private retryAtMs = 0;
  private budget = { reads: 0, deletions: 0, refusals: 0 };

  constructor(options: HousekeeperOptions) {
    this.options = options;
    this.scrubber = new Scrubber({ ...options, damaged: this.damaged });
  }

  /**
   * Lists the objects of the backup history. If the newest archived command appears not to be restorable, lists them
   * once more, because the first listing may have overlapped with a write.
   */
  async list(): Promise<Contents> {
    const contents = await this.options.archive.contents(this.damaged);
    return isComplete(contents) ? contents : this.options.archive.contents(this.damaged);
  }

  /** `isKept` selects the snapshots that do not expire. */
  async run(contents: Contents, isKept: (name: string) => boolean = () => false): Promise<void> {
    const { clock, retentionMs } = this.options;
    if (clock.monotonic() >= this.retryAtMs) {
      this.postponed.clear();
      this.retryAtMs = clock.monotonic() + RETRY_MS;
    }
    this.budget = { reads: MAX_READS, deletions: MAX_DELETIONS, refusals: MAX_REFUSALS };
    await this.remove([...expired(contents, clock.now() - retentionMs)].filter((name) => !isKept(name)));
    await this.remove(contents.oldWatermarks);
    await this.removeContained(contents);
    for (const group of planMerges(contents)) {
      const id = `${group[0]?.first}+${group.length}`;
      if (group.length > this.budget.reads) break;
      if (!this.postponed.has(id) && !(await this.merge(group))) this.postponed.add(id);
    }
    await this.scrubber.run(contents);
  }

  /**
   * Deletes segments that a larger segment fully covers. An interrupted merge or a second writer leaves these behind.
   */
  private async removeContained(contents: Contents): Promise<void> {
    const byContainer = Map.groupBy(contents.contained, ({ last }) => segmentAfter(contents, last - 1));
    for (const [container, parts] of byContainer) {
      if (this.budget.refusals <= 0 || this.budget.reads <= 0) return;
      const names = parts.map(segmentName).filter((name) => !this.postponed.has(name));
      if (container === undefined || names.length === 0) continue;
      if (typeof (await this.read(container)) === 'object') await this.remove(names);
    }
  }

  /** Merges a group of adjacent segments, and resolves to whether any were merged. */
  private async merge(group: readonly Segment[]): Promise<boolean> {
    let run: Run | undefined;
    let merged = false;
    for (const segment of group) {
      const stored = await this.read(segment);
      if (stored === 'locked') break;
      if (run !== undefined && (stored === 'lost' || !fits(run, stored))) {
        merged = (await this.replace(run)) || merged;
        run = undefined;
      }
      if (stored === 'lost') continue;
      run ??= { parts: [], chunks: [], bytes: 0, newest: stored };
      const [start] = framesAfter(segment, stored.content, run.parts.at(-1)?.last ?? segment.first - 1);
      run.chunks.push(stored.content.subarray(start?.offset));
      run.parts.push(segment);
      run.bytes += stored.content.length;
      run.newest = stored;
    }
    return (run !== undefined && (await this.replace(run))) || merged;
  }

  /** The merged segment keeps the key of its parts, so merging never changes which key a restore needs. */
  private async replace({ parts, chunks, newest: { progress, key } }: Run): Promise<boolean> {
    const [oldest] = parts;
    if (oldest === undefined || parts.length < 2) return false;
    const merged = { first: oldest.first, last: progress.lastSequence, bytes: 0 };
    const content = Buffer.concat(chunks);
    await this.options.archive.writeSegment(merged.first, { progress, content }, key);
    this.damaged.delete(segmentName(merged));
    const stored = await this.read(merged);
    if (typeof stored !== 'object' || !content.equals(stored.content)) return false;
    await this.remove(parts.map(segmentName));
    return true;
  }

  /**
   * Reads a segment. Resolves to `lost` if it is missing or damaged, and to `locked` if it is not known to be damaged
   * but cannot be read with the configured keys.
   */
  private async read(segment: Segment): Promise<StoredPayload | 'lost' | 'locked'> {
    const { archive, unencryptedThrough, onFailure } = this.options;
    this.budget.reads--;
    try {
      return (await archive.readSegment(segment)) ?? 'lost';
    } catch (error) {
      if (hasCode(error, errors.backupSecret)) return 'locked';
      if (isUnencrypted(error) && segment.last <= unencryptedThrough()) return 'locked';
      if (!hasCode(error, errors.backupDamaged)) throw error;
      if (error.members.mayBeIntact === true) return 'locked';
      this.damaged.add(segmentName(segment));
      onFailure(error);
      return 'lost';
    }
  }

  private async remove(names: Iterable<string>): Promise<void> {
    const { budget } = this;
    for (const name of names) {
      if (budget.refusals <= 0 || budget.deletions <= 0) return;
      if (this.postponed.has(name)) continue;
      budget.deletions--;
      try {
        await this.options.archive.remove(name);
        this.damaged.delete(name);
      } catch (error) {
        if (budget.refusals-- === MAX_REFUSALS) this.options.onFailure(error as Error);
        this.postponed.add(name);
      }
    }
  }
}

function fits({ newest, bytes }: Run, { key, content }: StoredPayload): boolean {
  return newest.key?.id === key?.id && bytes + content.length <= MAX_CONTENT_BYTES;
}

/** Whether the newest snapshot and the log after it reach the newest archived command. */
export function isComplete(contents: Contents): boolean {
  const newest = contents.snapshots.at(-1);
  return newest !== undefined && reachOf(contents, newest) >= contents.end;
}
