import { CodedError } from '@sluice/kit';
import { errors, hasCode } from '../errors.ts';
import type { Exchange } from '../exchange/exchange.ts';
import { decodeExchange } from '../log/snapshot.ts';
import {
  type Archive,
  framesAfter,
  isUnencrypted,
  type Progress,
  type ReadOptions,
  type StoredPayload,
  type Watermark,
} from './archive.ts';
import { type Contents, type Point, segmentAfter, segmentName, snapshotName } from './contents.ts';
import { applyWithin, type Limit } from './limit.ts';
import { outsideBackups, restoredTime } from './replay-result.ts';
import { damaged } from './seal.ts';

export interface Restored {
  readonly exchange: Exchange;
  /** The last restored command, if the sequence numbers of `exchange` were advanced beyond it. */
  readonly sequence?: number;
  /** The history that the state comes from, if that is another timeline than the one that was requested. */
  readonly history?: string;
  /** The point in time that the restored state corresponds to. */
  readonly timeMs: number;
  /** The restored state's position in the replicated log. It is meaningful only if no recovery target was given. */
  readonly progress: Progress;
  /** The snapshot that the restore started from. */
  readonly base: Point & { readonly keyId: string | undefined };
  /** The lines that describe the consequences of a restore to an earlier point for the user. */
  readonly report?: readonly string[];
}

export interface RestoreOptions extends Limit {
  /** If set, the restore starts from a snapshot before this sequence number, so that it replays the log in between. */
  readonly beginBefore?: number;
  /** Called with the name of each damaged object, even if the restore succeeds without it. */
  readonly onDamaged?: (name: string) => void;
  /** Called with the last restored command after the snapshot and after each frame, even if the restore fails later. */
  readonly onReached?: (sequence: number) => void;
}

/**
 * The limit on relisting the backup objects before a restore reports a gap. A listing that runs during a merge can
 * miss both the merged segment and its parts.
 */
const LISTINGS_PER_GAP = 3;
const MAX_DAMAGED_SNAPSHOTS = 3;

/**
 * Restores the order book's exact state at the recovery target. Rejects with SLUICE_BACKUP_NONE if the target is
 * outside the backups, with SLUICE_BACKUP_GAP if commands before it are missing, and with the errors of `Archive`. It
 * only reads, and may run while the archiver merges and prunes.
 */
export async function restore(archive: Archive, options: RestoreOptions = {}): Promise<Restored> {
  return new Restore(archive, options, await archive.contents()).run();
}

/** Restores the newest state repeatedly. Until a new snapshot appears, it replays only the commands that were added. */
export class ContinuousRestore {
  readonly archive: Archive;
  private cache: BaseCache & { readonly newestSnapshot?: string | undefined } = {};

  constructor(archive: Archive) {
    this.archive = archive;
  }

  /** Resolves and rejects as `restore` does. The next call modifies the returned exchange. */
  async catchUp(): Promise<Restored> {
    const contents = await this.archive.contents();
    const [newestSnapshot] = contents.snapshots.slice(-1).map(snapshotName);
    const isRolledBack = contents.end < (this.cache.base?.exchange.sequence ?? 0);
    if (newestSnapshot !== this.cache.newestSnapshot || isRolledBack) this.cache = { newestSnapshot };
    try {
      return await new Restore(this.archive, {}, contents).run(this.cache);
    } catch (error) {
      // An unexpected error may have interrupted a command.
      if (!(error instanceof CodedError)) this.cache = {};
      throw error;
    }
  }
}

/** A decoded snapshot. A replay advances `exchange` and `progress`. */
interface Base {
  readonly point: Restored['base'];
  readonly format: number;
  readonly exchange: Exchange;
  progress: Progress;
}

interface BaseCache {
  base?: Base;
}

class Restore {
  private readonly archive: Archive;
  private readonly options: RestoreOptions;
  private contents: Contents;
  private readonly damagedNames = new Set<string>();
  /** The most recent damaged-object error, which explains a failure better than the resulting gap does. */
  private damage: CodedError | undefined;
  private readOptions: ReadOptions = {};

  constructor(archive: Archive, options: RestoreOptions, contents: Contents) {
    this.archive = archive;
    this.options = options;
    this.contents = contents;
  }

  /** Decodes a snapshot unless `cache` has one, replays the log after it, and checks that the target was reached. */
  async run(cache: BaseCache = {}): Promise<Restored> {
    const watermark = await this.readWatermark();
    // A live archive keeps growing, so fix the end of the replay when the restore starts.
    const { end } = this.contents;
    this.readOptions = { allowUnencrypted: !(watermark instanceof Error) && precedes(this.options, watermark) };
    cache.base ??= await this.decodeBase();
    const { base } = cache;
    const last = Math.min(end, this.options.toSequence ?? end);
    const { progress, stoppedBy } = await this.replay(base.exchange, base.progress, last);
    base.progress = progress;

    const timeMs = restoredTime({
      description: this.archive.description,
      target: this.options,
      contents: this.contents,
      damage: this.damage,
      snapshot: base.point,
      format: base.format,
      watermark,
      end,
      reached: base.exchange.sequence,
      commandMs: progress.commandMs ?? base.point.timeMs,
      stoppedBy,
    });
    return { exchange: base.exchange, timeMs, progress, base: base.point };
  }

  /**
   * Reads the watermark. If it is damaged or its key is missing, the error is returned instead of thrown, because a
   * recovery target in the middle of the log does not need the watermark.
   */
  private async readWatermark(): Promise<Watermark | CodedError | undefined> {
    try {
      for (let listings = 1; ; listings++) {
        const watermark = await this.archive.readWatermark(this.contents);
        if (watermark !== undefined || this.contents.watermarks.length === 0 || listings === LISTINGS_PER_GAP) {
          return watermark;
        }
        await this.listAgain();
      }
    } catch (error) {
      if (hasCode(error, errors.backupDamaged, errors.backupSecret)) return error;
      throw error;
    }
  }

  private async decodeBase(): Promise<Base> {
    const { point, snapshot } = await this.readBase();
    const { content, key, format, progress } = snapshot;
    const exchange = decodeExchange(content);
    if (exchange.sequence !== point.sequence) throw damaged(snapshotName(point), `holds command ${exchange.sequence}`);
    return { point: { ...point, keyId: key?.id }, format, exchange, progress };
  }

  /** Reads the newest intact snapshot that contains no command after the recovery target. */
  private async readBase(): Promise<{ point: Point; snapshot: StoredPayload }> {
    const never = Number.POSITIVE_INFINITY;
    const { toSequence = never, toTimeMs = never, beginBefore = never } = this.options;
    const candidates = this.contents.snapshots.filter(
      ({ sequence, timeMs }) => sequence <= toSequence && timeMs <= toTimeMs && sequence < beginBefore,
    );
    for (const point of candidates.toReversed()) {
      const snapshot = await this.unlessDamaged(
        snapshotName(point),
        this.archive.readSnapshot(point, this.readOptions),
      );
      // Check the last command's time too, because a member's clock can be ahead of the one that timed the snapshot.
      if (snapshot !== undefined && (snapshot.progress.commandMs ?? 0) <= toTimeMs) return { point, snapshot };
      if (this.damagedNames.size === MAX_DAMAGED_SNAPSHOTS) break;
    }
    if (this.damage !== undefined) throw this.damage;
    if (candidates.length > 0) await this.listAgain();
    throw outsideBackups({ description: this.archive.description, target: this.options, contents: this.contents });
  }

  /**
   * Replays the archived log up to the recovery target, a gap, or the end of the segment that contains command `end`.
   */
  private async replay(exchange: Exchange, from: Progress, end: number) {
    let progress = from;
    this.options.onReached?.(exchange.sequence);
    for (let listings = 1; exchange.sequence < end;) {
      const segment = segmentAfter(this.contents, exchange.sequence);
      const stored =
        segment &&
        (await this.unlessDamaged(segmentName(segment), this.archive.readSegment(segment, this.readOptions)));
      if (segment === undefined || stored === undefined) {
        if (listings++ > LISTINGS_PER_GAP) break;
        await this.listAgain();
        continue;
      }
      listings = 1;
      let { commandMs } = progress;
      for (const { frame } of framesAfter(segment, stored.content, exchange.sequence)) {
        const applied = applyWithin(exchange, frame, this.options);
        this.options.onReached?.(exchange.sequence);
        commandMs = applied.commandMs ?? commandMs;
        if (applied.stoppedBy !== undefined)
          return { progress: { ...progress, commandMs }, stoppedBy: applied.stoppedBy };
      }
      progress = { ...stored.progress, commandMs };
    }
    return { progress, stoppedBy: undefined };
  }

  private async unlessDamaged<T>(name: string, read: Promise<T>): Promise<T | undefined> {
    try {
      return await read;
    } catch (error) {
      if (!hasCode(error, errors.backupDamaged)) throw error;
      this.damagedNames.add(name);
      this.damage = error;
      if (!isUnencrypted(error) && error.members.mayBeIntact !== true) this.options.onDamaged?.(name);
      return undefined;
    }
  }

  private async listAgain(): Promise<void> {
    this.contents = await this.archive.contents(this.damagedNames);
  }
}

/**
 * Returns whether the recovery target is earlier than the point at which encryption was enabled. Only then may a
 * restore with a key read unencrypted objects.
 */
function precedes({ toSequence, toTimeMs }: Limit, watermark: Watermark | undefined): boolean {
  const since = watermark?.encryptedSince;
  if (since === undefined) return false;
  return (
    (toSequence !== undefined && toSequence < since.sequence) || (toTimeMs !== undefined && toTimeMs < since.timeMs)
  );
}
