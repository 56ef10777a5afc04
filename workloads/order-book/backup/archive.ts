import { posix } from 'node:path';
import type { RestorableRange } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { errors, hasCode } from '../errors.ts';
import { type Frame, plainSource, readFrame } from '../log/journal/frame.ts';
import type { Position } from '../log/replicated/position.ts';
import {
  type Contents,
  contentsOf,
  DIVERGED_NAME,
  type Point,
  rejectionName,
  type Segment,
  segmentName,
  snapshotName,
  watermarkName,
} from './contents.ts';
import { Fence, type RecordedState } from './fencing/fence.ts';
import { RecordStore } from './ownership/record-store.ts';
import { rangeOf } from './range.ts';
import { damaged, type EncryptionKey, type Keyring, keyIdIn, seal, unseal } from './seal.ts';
import type { Target } from './target.ts';

/** Identifies the last archived batch, so that it can be compared with the members' log. */
export interface Anchor {
  readonly entry: number;
  /** The frame header in hex. It holds the sequence numbers, the epoch and a checksum of the commands. */
  readonly header: string;
}

/** A position in the replicated log. */
export interface Progress extends Position {
  /** Index of the last log entry. */
  readonly entry: number;
  readonly anchor?: Anchor | undefined;
  /** Timestamp of the last command that has one. */
  readonly commandMs?: number | undefined;
}

/** The content of a snapshot (as `encodeExchange` writes it) or of a segment (journal frames), and the log position after it. */
export interface Payload {
  readonly progress: Progress;
  readonly content: Uint8Array;
}

export interface StoredPayload extends Payload {
  readonly format: number;
  readonly key: EncryptionKey | undefined;
}

/**
 * A backup object that records that the log was archived through `sequence`, which includes every command acknowledged
 * by `timeMs`.
 */
export interface Watermark extends Point {
  readonly anchor?: Anchor | undefined;
  /** The first encrypted snapshot, if the history was unencrypted before it. */
  readonly encryptedSince?: Point | undefined;
}

export type FenceState = RecordedState<Archive>;

export interface ReadOptions {
  /** If true, the read accepts an unencrypted backup object even though encryption is enabled. */
  readonly allowUnencrypted?: boolean;
}

export interface ArchiveOptions {
  readonly target: Target;
  /** The directory of the history, with a trailing "/". */
  readonly folder: string;
  /** Returns the encryption keys. It is called for every read, so that a changed Secret needs no restart. */
  readonly keys: () => Promise<Keyring>;
  /** The ownership records that are already open in this target, by directory. */
  readonly records?: Map<string, RecordStore>;
}

const FORMAT_1_PROGRESS_BYTES = 24;
const LENGTH_BYTES = 4;

/** Whether a read failed only because the object is unencrypted while encryption is on. */
export const isUnencrypted = (error: unknown): boolean =>
  error instanceof CodedError && error.members.unencrypted === true;

/** Reads and writes the objects of one history. A read resolves to undefined if the object no longer exists. */
export class Archive {
  readonly history: string;
  /** The directory of the history, without the trailing "/". */
  readonly path: string;
  /** The location of the history, for use in messages. */
  readonly description: string;
  readonly keys: () => Promise<Keyring>;
  readonly fence: Fence<Archive>;
  /** Whether another cluster can write to the target. */
  readonly isShared: boolean;
  /** The record that all histories of this namespace and name share. */
  readonly ownership: RecordStore;
  private readonly target: Target;
  private readonly folder: string;
  private readonly records: Map<string, RecordStore>;

  constructor({ target, folder, keys, records = new Map() }: ArchiveOptions) {
    this.target = target;
    this.folder = folder;
    this.keys = keys;
    const directory = `${posix.dirname(folder)}/`;
    this.ownership = records.get(directory) ?? new RecordStore(target, directory);
    this.records = records.set(directory, this.ownership);
    this.fence = new Fence<Archive>(this, target);
    this.isShared = target.create !== undefined;
    this.history = posix.basename(folder);
    this.path = folder.slice(0, -1);
    this.description = `${this.path} in ${target.description}`;
  }

  /** Returns another history in the same target, to be read with the same keys. */
  other(path: string): Archive {
    return new Archive({ target: this.target, folder: `${path}/`, keys: this.keys, records: this.records });
  }

  /** Returns another history under the same namespace and name. */
  sibling(history: string): Archive {
    return this.other(`${posix.dirname(this.folder)}/${history}`);
  }

  /** Lists the objects of this backup history. Objects in `damagedNames` are treated as unusable. */
  contents(damagedNames?: ReadonlySet<string>): Promise<Contents> {
    return contentsOf(this.target.list(this.folder), damagedNames);
  }

  /** Resolves to the restorable range, or to undefined if this history has no snapshot. */
  async range(): Promise<RestorableRange | undefined> {
    return rangeOf(await this.contents());
  }

  /** Resolves to the time up to which this history can be restored, or to 0 if it has no snapshot. */
  async lastBackupMs(): Promise<number> {
    return Date.parse((await this.range())?.toTime ?? '') || 0;
  }

  /** Lists the IDs of all histories under the same namespace and name, including this one. */
  siblings(): Promise<string[]> {
    return this.target.directories(`${posix.dirname(this.folder)}/`);
  }

  /** Writes a snapshot to the backup target, and resolves to its stored size in bytes. */
  writeSnapshot(point: Point, { progress, content }: Payload, key: EncryptionKey | undefined): Promise<number> {
    return this.write(snapshotName(point), progress, content, key);
  }

  readSnapshot(point: Point, options?: ReadOptions): Promise<StoredPayload | undefined> {
    return this.readPayload(snapshotName(point), options);
  }

  async writeSegment(first: number, { progress, content }: Payload, key: EncryptionKey | undefined): Promise<void> {
    await this.write(segmentName({ first, last: progress.lastSequence }), progress, content, key);
  }

  readSegment(segment: Pick<Segment, 'first' | 'last'>, options?: ReadOptions): Promise<StoredPayload | undefined> {
    return this.readPayload(segmentName(segment), options);
  }

  async writeWatermark(watermark: Watermark, key: EncryptionKey | undefined): Promise<void> {
    await this.write(watermarkName(watermark), watermark, new Uint8Array(0), key);
  }

  /**
   * Returns the newest readable watermark (the record of how far the log is archived). If none is readable, rejects
   * with the error from reading the newest one.
   */
  async readWatermark({ watermarks }: Contents, options?: ReadOptions): Promise<Watermark | undefined> {
    let failure: CodedError | undefined;
    for (const point of watermarks.toReversed()) {
      try {
        const object = await this.read(watermarkName(point), options);
        if (object !== undefined) return split<Watermark>(object.content).metadata;
      } catch (error) {
        if (!hasCode(error, errors.backupDamaged, errors.backupSecret)) throw error;
        failure ??= error;
      }
    }
    if (failure !== undefined) throw failure;
    return undefined;
  }

  /** Reads an object only to check it. Resolves to its stored size, which is 0 if it is missing, and to why it is unreadable. */
  async inspect(name: string): Promise<{ readonly bytes: number; readonly problem?: CodedError }> {
    const { all } = await this.keys();
    const stored = await this.target.read(this.folder + name);
    if (stored === undefined) return { bytes: 0 };
    try {
      await unseal({ history: this.history, name }, stored, all);
      return { bytes: stored.length };
    } catch (error) {
      if (!hasCode(error, errors.backupDamaged, errors.backupSecret)) throw error;
      return { bytes: stored.length, problem: error };
    }
  }

  async keyIdOf(name: string): Promise<string | undefined> {
    const stored = await this.target.read(this.folder + name);
    return stored && keyIdIn(stored);
  }

  async has(name: string): Promise<boolean> {
    return (await this.target.read(this.folder + name)) !== undefined;
  }

  /** Excludes a snapshot from restores without deleting it. */
  async rejectSnapshot(point: Point, reason: string): Promise<void> {
    await this.write(rejectionName(point), { reason }, new Uint8Array(0), undefined);
  }

  /**
   * Writes a divergence marker, which stops every archiver from appending to this backup history until it is deleted.
   */
  async markDiverged(reason: string): Promise<void> {
    await this.write(DIVERGED_NAME, { reason }, new Uint8Array(0), undefined);
  }

  remove(name: string): Promise<void> {
    return this.target.remove(this.folder + name);
  }

  private async write(
    name: string,
    metadata: object,
    body: Uint8Array,
    key: EncryptionKey | undefined,
  ): Promise<number> {
    const json = Buffer.from(JSON.stringify(metadata));
    const content = Buffer.concat([Buffer.alloc(LENGTH_BYTES), json, body]);
    content.writeUInt32LE(json.length);
    const sealed = await seal({ history: this.history, name }, content, key);
    await this.target.write(this.folder + name, sealed);
    return sealed.length;
  }

  private async readPayload(name: string, options?: ReadOptions): Promise<StoredPayload | undefined> {
    const object = await this.read(name, options);
    if (object === undefined) return undefined;
    const { format, key, content } = object;
    if (format > 1) {
      const { metadata, body } = split<Progress>(content);
      return { format, key, progress: metadata, content: body };
    }
    const number = (at: number): number => Number(content.readBigUInt64LE(at));
    const progress = { entry: number(0), epoch: number(8), lastSequence: number(16) };
    return { format, key, progress, content: content.subarray(FORMAT_1_PROGRESS_BYTES) };
  }

  private async read(name: string, { allowUnencrypted = false }: ReadOptions = {}) {
    const { current, all } = await this.keys();
    const bytes = await this.target.read(this.folder + name);
    if (bytes === undefined) return undefined;
    const object = await unseal({ history: this.history, name }, bytes, all);
    if (object.key !== undefined || current === undefined || allowUnencrypted) return object;
    const message = `Backup object ${name} is not encrypted, so it may have been substituted. If encryption was off when it was written, restore without the encryption setting.`;
    throw new CodedError(errors.backupDamaged, message, { members: { unencrypted: true } });
  }
}

function split<Metadata>(content: Buffer): { metadata: Metadata; body: Buffer } {
  const end = LENGTH_BYTES + content.readUInt32LE();
  return { metadata: JSON.parse(content.toString('utf8', LENGTH_BYTES, end)), body: content.subarray(end) };
}

/**
 * Yields the frames of a segment that come after command `sequence`, with their offsets. Throws SLUICE_BACKUP_DAMAGED
 * if they do not follow that command without a gap.
 */
export function* framesAfter(
  segment: Segment,
  content: Uint8Array,
  sequence: number,
): Generator<{ frame: Frame; offset: number }> {
  const name = segmentName(segment);
  const source = plainSource(name, content);
  let last = sequence;
  for (let offset = 0; offset < content.length;) {
    const found = readFrame(source, offset);
    if (found === 'incomplete') throw damaged(name, 'ends in the middle of a frame');
    const { frame } = found;
    const end = frame.firstSequence + frame.count - 1;
    // Skip frames that end at or before command `sequence`, because segments from two archivers can overlap.
    if (end > sequence) {
      if (frame.firstSequence !== last + 1) throw damaged(name, `does not continue from command ${last}`);
      yield { frame, offset };
      last = end;
    }
    offset = found.end;
  }
  if (last !== segment.last) throw damaged(name, `ends with command ${last}`);
}
