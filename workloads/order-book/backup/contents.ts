import type { StoredObject } from './target.ts';

// Derives the contents of one history from its object names. The names are not authenticated.

/** The sequence number and time that identify a snapshot or a watermark (a record of how far the log is archived). */
export interface Point {
  /** Sequence number of the last command. */
  readonly sequence: number;
  readonly timeMs: number;
}

/** A log segment: the commands from `first` to `last`. */
export interface Segment {
  readonly first: number;
  readonly last: number;
  /** The segment's stored size in bytes. */
  readonly bytes: number;
}

export interface Contents {
  /** The usable snapshots, oldest first. */
  readonly snapshots: readonly Point[];
  /** The log segments in sequence order. Segments may overlap, but none contains another. */
  readonly segments: readonly Segment[];
  /** The newest watermarks, oldest first. */
  readonly watermarks: readonly Point[];
  /** Up to `MAX_LEFTOVERS` redundant segments, each of which is fully covered by one of `segments`. */
  readonly contained: readonly Segment[];
  /** Up to `MAX_LEFTOVERS` names of older watermarks. */
  readonly oldWatermarks: readonly string[];
  /** Objects that must not be restored from, with the sequence number of their last command. */
  readonly unusable: readonly { readonly name: string; readonly sequence: number }[];
  /** The highest sequence number in any object name. */
  readonly end: number;
  readonly isDiverged: boolean;
  readonly objects: number;
}

const WATERMARKS_KEPT = 3;
/**
 * The maximum number of redundant segments, and of old watermarks, that a listing retains. It bounds memory use when
 * the backup target refuses deletions.
 */
const MAX_LEFTOVERS = 5_000;

const digits = (number: number, width: number): string => String(number).padStart(width, '0');
const pointName =
  (kind: string) =>
  ({ sequence, timeMs }: Point): string =>
    `${kind}-${digits(sequence, 16)}-${digits(timeMs, 14)}`;

export const snapshotName = pointName('snapshot');
/**
 * Returns the object name of a watermark. It sorts before segment names, so a listing that includes a watermark also
 * includes the segments that were written before it.
 */
export const watermarkName = pointName('head');
/** Returns the name of the marker object for a snapshot that verification found to differ from the log. */
export const rejectionName = pointName('rejected');
export const segmentName = ({ first, last }: Pick<Segment, 'first' | 'last'>): string =>
  `log-${digits(first, 16)}-${digits(last, 16)}`;
/** The name of the marker object for a backup history from which the order book's log has diverged. */
export const DIVERGED_NAME = 'diverged';

const NAME = /^(?:(snapshot|head|rejected)-(\d{16})-(\d{14})|log-(\d{16})-(\d{16}))$/;

/** Folds a sorted listing into `Contents`, ignoring foreign objects. `damaged` names objects that are known to be unreadable. */
export async function contentsOf(
  pages: AsyncIterable<readonly StoredObject[]> | Iterable<readonly StoredObject[]>,
  damaged: ReadonlySet<string> = new Set(),
): Promise<Contents> {
  const contents = new Builder(damaged);
  for await (const page of pages) for (const object of page) contents.add(object);
  return contents;
}

class Builder implements Contents {
  readonly snapshots: Point[] = [];
  readonly segments: Segment[] = [];
  readonly watermarks: Point[] = [];
  readonly contained: Segment[] = [];
  readonly oldWatermarks: string[] = [];
  readonly unusable: { name: string; sequence: number }[] = [];
  end = 0;
  isDiverged = false;
  objects = 0;
  private readonly damaged: ReadonlySet<string>;
  private readonly rejected = new Set<string>();

  constructor(damaged: ReadonlySet<string>) {
    this.damaged = damaged;
  }

  add({ name, bytes }: StoredObject): void {
    if (name === DIVERGED_NAME) this.isDiverged = true;
    const match = NAME.exec(name);
    if (match === null) return;
    const [, kind, pointSequence, time, first, last] = match;
    const sequence = Number(pointSequence ?? last);
    const point = { sequence, timeMs: Number(time) };
    this.objects++;
    this.end = Math.max(this.end, sequence);
    if (kind === 'rejected') this.rejected.add(snapshotName(point));
    if (kind === 'rejected' || this.damaged.has(name) || this.rejected.has(name))
      this.unusable.push({ name, sequence });
    else if (kind === 'snapshot') this.snapshots.push(point);
    else if (kind === 'head') this.addWatermark(point);
    else this.addSegment({ first: Number(first), last: sequence, bytes });
  }

  private addWatermark(watermark: Point): void {
    const old = this.watermarks.push(watermark) > WATERMARKS_KEPT ? this.watermarks.shift() : undefined;
    if (old !== undefined && this.oldWatermarks.length < MAX_LEFTOVERS) this.oldWatermarks.push(watermarkName(old));
  }

  private addSegment(segment: Segment): void {
    const previous = this.segments.at(-1);
    let contained: Segment | undefined = segment;
    if (previous === undefined || segment.last > previous.last) {
      contained = previous?.first === segment.first ? this.segments.pop() : undefined;
      this.segments.push(segment);
    }
    if (contained !== undefined && this.contained.length < MAX_LEFTOVERS) this.contained.push(contained);
  }
}

/** The index of the first segment that ends after `sequence`, or the number of segments. */
function indexAfter(segments: readonly Segment[], sequence: number): number {
  let [low, high] = [0, segments.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((segments[middle]?.last ?? 0) > sequence) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Returns the log segment that holds the command after `sequence`, or undefined if there is none. */
export function segmentAfter({ segments }: Contents, sequence: number): Segment | undefined {
  const segment = segments[indexAfter(segments, sequence)];
  return segment !== undefined && segment.first <= sequence + 1 ? segment : undefined;
}

/** Returns the sequence number of the last command that the log segments reach from `sequence` without a gap. */
export function reachOf({ segments }: Contents, { sequence }: Pick<Point, 'sequence'>): number {
  let reach = sequence;
  for (let index = indexAfter(segments, sequence); ; index++) {
    const segment = segments[index];
    if (segment === undefined || segment.first > reach + 1) return reach;
    reach = segment.last;
  }
}

/** Returns the index of the snapshot from which the recovery window starts, or -1 if all are later than `oldestMs`. */
function baseIndex(snapshots: readonly Point[], oldestMs: number): number {
  // Search from the oldest snapshot, so that a snapshot with an incorrectly early timestamp does not cause the
  // snapshots before it to expire.
  const inWindow = snapshots.findIndex(({ timeMs }) => timeMs > oldestMs);
  return (inWindow === -1 ? snapshots.length : inWindow) - 1;
}

/** Leaves out the snapshots before the recovery window that no log connects to it, such as those of on-demand Backups. */
export function withoutDetached(contents: Contents, oldestMs: number): Contents {
  const { snapshots } = contents;
  const base = baseIndex(snapshots, oldestMs);
  const { sequence = 0 } = snapshots[base] ?? {};
  return {
    ...contents,
    snapshots: snapshots.filter(
      (one, index) => index >= base || (one.sequence < sequence && reachOf(contents, one) >= sequence),
    ),
  };
}

/**
 * Yields the names of the objects that are needed only to restore to times before `oldestMs`, snapshots first. The
 * newest snapshot before that time is kept, because the recovery window starts from it.
 */
export function* expired({ snapshots, segments, unusable }: Contents, oldestMs: number): Generator<string> {
  const base = baseIndex(snapshots, oldestMs);
  const { sequence = 0 } = snapshots[base] ?? {};
  yield* snapshots.slice(0, Math.max(0, base)).map(snapshotName);
  // Yield unusable objects in reverse, so that a snapshot that failed verification is deleted before its marker.
  yield* unusable.toReversed().flatMap((object) => (object.sequence < sequence ? [object.name] : []));
  for (const segment of segments) if (segment.last <= sequence) yield segmentName(segment);
}
