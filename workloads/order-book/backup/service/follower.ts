import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import { Exchange } from '../../exchange/exchange.ts';
import { FRAME_HEADER_BYTES } from '../../log/journal/frame.ts';
import { Fingerprints, fingerprint, parseFingerprints } from '../../log/replicated/fingerprint.ts';
import { after, frameAt } from '../../log/replicated/position.ts';
import { messages, type SidecarMessage } from '../../log/replicated/protocol.ts';
import { receiveSnapshot } from '../../log/replicated/snapshot-content.ts';
import { decodeExchange } from '../../log/snapshot.ts';
import type { Anchor, Progress } from '../archive.ts';
import { applyWithin } from '../limit.ts';

/** Receives the parts of the replicated log that have not been archived yet. */
export interface LogSink {
  /** Receives a batch of commands as a journal frame. The buffer is valid only during the call. */
  append(first: number, frame: Buffer, progress: Progress): void;
  /**
   * Called when the commands after `from`, up to `progress`, cannot be archived because the members have compacted
   * them.
   */
  skip(from: number, progress: Progress): void;
  /** Called after `append` if the batch has a command whose client waits for it to be archived. */
  expedite?(): void;
  /** Applies backpressure: returns a promise if the follower must wait before it reads more of the log. */
  room(): Promise<void> | undefined;
}

/** The end of the archived log, which the members' log must continue. */
export interface ArchiveEnd {
  readonly sequence: number;
  readonly anchor: Anchor | undefined;
}

/** Thrown when the members' replicated log is not a continuation of the archived log. */
export class DivergenceError extends Error {
  override readonly name = 'DivergenceError';
}

/** Maintains a copy of the order book from the replicated log, and checks on every connection that this log continues the archive. */
export class Follower {
  exchange: Exchange;
  progress: Progress;
  /** Whether a member's replicated log has been verified to be a continuation of the archived log. */
  isConfirmed = false;
  /**
   * Whether the next connection starts after the last archived batch instead of reading it again, because the members
   * have compacted that batch.
   */
  private skipsAnchor = false;
  private isRetired = false;
  private readonly sink: LogSink;
  private readonly end: ArchiveEnd;
  private readonly fingerprints = new Fingerprints();

  /**
   * If no state `restored` from the backups is given, the copy of the order book is built only from the members' data.
   */
  constructor(sink: LogSink, end: ArchiveEnd, restored?: { exchange: Exchange; progress: Progress }) {
    this.sink = sink;
    this.end = end;
    this.exchange = restored?.exchange ?? new Exchange();
    this.progress = restored?.progress ?? { entry: 0, epoch: 0, lastSequence: 0 };
  }

  /**
   * The log index after which the next connection must start. The connection reads the last batch again, so that it can
   * be compared with the archived one.
   */
  get entry(): number {
    const { anchor, entry } = this.progress;
    return anchor === undefined || this.skipsAnchor ? entry : anchor.entry - 1;
  }

  /** Whether the copy of the order book has applied all archived commands. */
  get isCurrent(): boolean {
    return this.progress.entry > 0 && this.progress.lastSequence >= this.end.sequence;
  }

  /** Consumes a connection that starts after `entry`, until it ends. Rejects with a `DivergenceError`. */
  async follow(connection: AsyncIterable<Buffer>): Promise<void> {
    let expected = this.skipsAnchor ? undefined : this.progress.anchor;
    if (expected !== undefined) this.isConfirmed = false;
    const incoming = messages(connection);
    for await (const message of incoming) {
      if (this.isRetired) return;
      if (message.kind === 'error') throw new CodedError(errors.backupNoMember, `${message.message} (${message.code})`);
      if (message.kind === 'restore') {
        // If only the last archived batch was compacted, the entries after it still exist. Reconnect to read them,
        // because using the member's snapshot would leave a gap in the backups.
        this.skipsAnchor = expected !== undefined;
        if (this.skipsAnchor) return;
        await this.skipTo(message, incoming);
      } else if (message.kind === 'entry' || message.kind === 'epoch') {
        if (expected !== undefined) compare(expected, message);
        expected = undefined;
        this.skipsAnchor = false;
        if (message.index > this.progress.entry) this.take(message);
      } else if (message.kind !== 'welcome' || expected !== undefined) continue;
      this.isConfirmed ||= this.isCurrent;
      const full = this.sink.room();
      if (full !== undefined) await full;
    }
  }

  /** Permanently stops this follower, so that it ignores any further messages from an open connection. */
  retire(): void {
    this.isRetired = true;
  }

  /**
   * Whether the members report state hashes for log entries that this copy has also hashed, and none of them matches.
   */
  isContradictedBy(members: readonly string[]): boolean {
    if (members.length === 0) return false;
    const own = parseFingerprints(String(this.fingerprints));
    const reported = members.flatMap((text) => [...parseFingerprints(text)].filter(([entry]) => own.has(entry)));
    return reported.length > 0 && reported.every(([entry, value]) => own.get(entry) !== value);
  }

  private take(message: LogEntry): void {
    const { index: entry } = message;
    if (entry === this.end.anchor?.entry) compare(this.end.anchor, message);
    const frame = message.kind === 'entry' ? frameAt(this.progress, message.batch) : undefined;
    if (message.kind === 'epoch' || frame === undefined) {
      this.progress = { ...this.progress, entry, epoch: message.kind === 'epoch' ? entry : this.progress.epoch };
      return;
    }
    const { epoch, lastSequence } = after(this.progress, frame);
    const isNew = lastSequence > this.end.sequence;
    if (isNew && frame.firstSequence <= this.end.sequence) {
      throw new DivergenceError(`the batch with command ${this.end.sequence} differs from the archived one`);
    }
    const { commandMs = this.progress.commandMs } = applyWithin(this.exchange, frame, {});
    if (this.exchange.sequence !== lastSequence)
      throw new Error(`log entry ${entry} does not contain the ${frame.count} commands that its header declares`);
    this.progress = { entry, epoch, lastSequence, anchor: { entry, header: headerOf(message.batch) }, commandMs };
    this.fingerprints.applied(entry, this.exchange);
    const bytes = message.batch.subarray(0, FRAME_HEADER_BYTES + frame.payload.length);
    if (isNew) this.sink.append(frame.firstSequence, bytes, this.progress);
    if (isNew && this.exchange.irreversibleThrough >= frame.firstSequence) this.sink.expedite?.();
  }

  /** Loads a member's snapshot into the copy of the order book, because the next log entry has been compacted. */
  private async skipTo(
    { index, bytes }: Extract<SidecarMessage, { kind: 'restore' }>,
    incoming: AsyncGenerator<SidecarMessage>,
  ) {
    const { position, content: encoded } = await receiveSnapshot(bytes, incoming, () => undefined);
    if (this.isRetired) return;
    const exchange = encoded.length === 0 ? new Exchange() : decodeExchange(encoded);
    const { lastSequence, commandMs } = this.progress;
    if (position.lastSequence < lastSequence) {
      throw new DivergenceError(
        `the members' snapshot ends at command ${position.lastSequence}, before the last archived command ${lastSequence}`,
      );
    }
    const isSame = position.lastSequence === lastSequence;
    if (isSame && lastSequence > 0 && fingerprint(exchange) !== fingerprint(this.exchange)) {
      throw new DivergenceError(`the members' state at command ${lastSequence} differs from the archived one`);
    }
    this.exchange = exchange;
    this.progress = { entry: index, ...position, commandMs: isSame ? commandMs : undefined };
    const archived = Math.max(lastSequence, this.end.sequence);
    if (position.lastSequence > archived) this.sink.skip(archived, this.progress);
  }
}

type LogEntry = Extract<SidecarMessage, { kind: 'entry' | 'epoch' }>;

const headerOf = (batch: Buffer): string => batch.toString('hex', 0, FRAME_HEADER_BYTES);

function compare(anchor: Anchor, message: LogEntry): void {
  if (message.kind === 'entry' && message.index === anchor.entry && headerOf(message.batch) === anchor.header) return;
  throw new DivergenceError(`the members' log entry ${anchor.entry} differs from the archived one`);
}
