import { CodedError } from '@sluice/kit';
import { pause } from '@sluice/runtime/clock';
import { errors } from '../../errors.ts';
import { PublisherLoop, type PublisherLoopOptions, watchLoss } from '../publisher-loop.ts';
import type { SharedProgress } from '../shared-progress.ts';
import type { RestoreView } from '../trade-message.ts';
import {
  type AccountEvent,
  type EventBatch,
  fingerprintOf,
  formatPosition,
  isBefore,
  type Position,
  parsePosition,
  positionOf,
} from './account-event.ts';
import type { Chunk, ChunkDecoder } from './chunk.ts';
import type { EventFileReader } from './event-file.ts';
import type { EventSession } from './event-stream.ts';

export interface EventPublisherOptions extends PublisherLoopOptions<EventSession> {
  readonly reader: EventFileReader;
  /** Counts commands. */
  readonly source: SharedProgress;
  readonly decode: ChunkDecoder;
  readonly symbols: readonly string[];
  readonly lastRestore: RestoreView | undefined;
}

const MAX_MESSAGE_BYTES = 256 << 10;
/** Events accumulate for this long after a message that was not full, because a message costs as much as dozens of them. */
const LINGER_MS = 30;
/** An upper bound for the fields of a message other than `symbols` and `events`. */
const ENVELOPE_BYTES = 320;
/** How often a message lists the symbols, so that a consumer that starts anywhere learns them. */
const SYMBOLS_MS = 60_000;

/** The end of the stream, including the append that is in flight. */
interface StreamEnd {
  position: Position;
  timeMs: number;
  lastEvent: string | undefined;
  symbolsDueMs: number;
  /** The decoded events after `position`, from index `next` on, and the end of their chunk. */
  unsent: { readonly events: readonly AccountEvent[]; next: number; readonly through: Position } | undefined;
}

/**
 * Publishes the account events of an outbox, exactly once and in order, with the rules of the trade `Publisher`. While
 * there are none, empty messages show consumers that the stream is current.
 */
export class EventPublisher extends PublisherLoop<EventSession, EventPublisherOptions> {
  protected readonly items = 'Account events';

  protected follow({ last }: EventSession): void {
    const { source, lastRestore } = this.options;
    if (last === undefined || last.lastRestore?.sequence !== lastRestore?.sequence) return;
    source.setAcknowledged(Math.min(parsePosition(last.through).sequence, source.written()));
  }

  protected async publish(session: EventSession, onProgress: () => void): Promise<void> {
    const { source, reader, clock, onState } = this.options;
    using _ = { [Symbol.dispose]: () => reader.close() };
    const end = this.resume(session.last);
    source.setAcknowledged(end.position.sequence);
    const unlessLost = watchLoss(session, () => source.wake());
    // A message is encoded while the previous one is in flight.
    let inFlight: Promise<void> | undefined;
    for (let isFirst = true; ; isFirst = false) {
      const message = source.isStandby() ? undefined : this.nextMessage(end, session.maxBytes);
      if (isFirst) onState({ state: 'publishing' });
      const wasIdle = inFlight === undefined;
      if (inFlight !== undefined) await unlessLost(inFlight.then(onProgress));
      const { sequence } = end.position;
      inFlight =
        message === undefined
          ? undefined
          : this.withTimeout(session.append(message, sequence)).then(() => source.setAcknowledged(sequence));
      inFlight?.catch(() => undefined);
      if (message !== undefined && end.unsent === undefined) await pause(clock, LINGER_MS);
      if (message !== undefined || !wasIdle) continue;
      if (this.stopping || source.isStandby()) return;
      await unlessLost(source.above(sequence));
    }
  }

  /** Returns where to continue the stream. Throws if this order book cannot have written its last message. */
  private resume(last: EventBatch | undefined): StreamEnd {
    const { reader, source, lastRestore, broker } = this.options;
    const fresh = { timeMs: Date.parse(last?.time ?? '') || 0, symbolsDueMs: 0, unsent: undefined };
    if (last === undefined) return { ...fresh, position: reader.first(), lastEvent: undefined };
    const position = parsePosition(last.through);
    const refuse = (error: typeof errors.publishAhead | typeof errors.publishDiffers, problem: string): never => {
      const message = `The ${broker.description} ${problem}. The stream belongs to another order book, or this one has lost data or was promoted without the last commands of its primary. Publishing of account events is stopped. Use a new, dedicated stream, or restore the order book's newer data.`;
      throw new CodedError(error, message);
    };
    if (last.lastRestore?.sequence !== lastRestore?.sequence) {
      // The commands before a restore in place are not in the outbox, so consumers find any that they lack by themselves.
      const sequence = Number(lastRestore?.sequence ?? 0);
      if (position.sequence >= sequence) refuse(errors.publishDiffers, 'is on another timeline');
      return { ...fresh, position: { sequence, index: 0 }, lastEvent: undefined };
    }
    if (isBefore({ sequence: source.written(), index: 0 }, position))
      refuse(errors.publishAhead, `ends at command ${last.through}, but the order book is at ${source.written()}`);
    if (!this.endsWith(position, last.lastEvent))
      refuse(errors.publishDiffers, `differs from the order book at or before command ${last.through}`);
    return { ...fresh, position, lastEvent: last.lastEvent };
  }

  /** Reports whether `lastEvent` can be the last event before `position`, as far as the file with that position shows. */
  private endsWith(position: Position, lastEvent: string | undefined): boolean {
    const { reader, decode } = this.options;
    const start = reader.startOf(position) ?? Number.POSITIVE_INFINITY;
    let earlier: Chunk[] = [];
    for (let at = { sequence: start, index: 0 }; isBefore(at, position); ) {
      const chunk = reader.read(at);
      if (chunk.records.length > 0) earlier = [...earlier.slice(-1), chunk];
      at = chunk.through;
    }
    reader.close();
    const own = earlier.flatMap(decode).findLast((event) => isBefore(positionOf(event), position));
    if (own === undefined) return Number.parseInt(lastEvent ?? '0', 10) <= start;
    // A stream that started after that event does not know it.
    return lastEvent === undefined || lastEvent === fingerprintOf(own);
  }

  /** Encodes the next message and advances `end`. Returns undefined if there is nothing to publish. */
  private nextMessage(end: StreamEnd, brokerBytes: number): string | undefined {
    const { source, clock, lastRestore, symbols } = this.options;
    // Read the time first, because it applies to the commands that were written before it was set.
    const [confirmedMs, written] = [source.confirmedMs(), source.written()];
    if (end.position.sequence >= written && confirmedMs <= end.timeMs) return undefined;
    const after = formatPosition(end.position);
    const isListDue = clock.monotonic() >= end.symbolsDueMs;
    const listBytes = isListDue ? JSON.stringify(symbols).length : 0;
    const listsSymbols = isListDue && listBytes < brokerBytes / 4;
    if (listsSymbols) end.symbolsDueMs = clock.monotonic() + SYMBOLS_MS;
    const room = Math.min(MAX_MESSAGE_BYTES, brokerBytes - (listsSymbols ? listBytes : 0)) - ENVELOPE_BYTES;
    const events = this.takeEvents(end, written, room);
    if (end.position.sequence >= written) end.timeMs = Math.max(end.timeMs, confirmedMs);
    const envelope: Omit<EventBatch, 'events'> = {
      after,
      through: formatPosition(end.position),
      time: new Date(end.timeMs).toISOString(),
      lastEvent: end.lastEvent,
      lastRestore,
      symbols: listsSymbols ? symbols : undefined,
    };
    return `${JSON.stringify(envelope).slice(0, -1)},"events":[${events.join()}]}`;
  }

  /** Returns as many events as fit in `room` bytes, as JSON, and advances `end` past them. */
  private takeEvents(end: StreamEnd, written: number, room: number): string[] {
    const { reader, decode, broker } = this.options;
    const texts: string[] = [];
    let last: AccountEvent | undefined;
    for (let left = room; end.position.sequence < written; ) {
      if (end.unsent === undefined) {
        const chunk = reader.read(end.position);
        const events = decode(chunk).filter((event) => !isBefore(positionOf(event), end.position));
        end.unsent = { events, next: 0, through: chunk.through };
      }
      const event = end.unsent.events[end.unsent.next];
      if (event === undefined) {
        [end.position, end.unsent] = [end.unsent.through, undefined];
        continue;
      }
      const text = JSON.stringify(event);
      left -= Buffer.byteLength(text) + 1;
      if (left < 0 && last === undefined) {
        const message = `Cannot publish to the ${broker.description}: an account event of ${text.length} bytes exceeds the size limit of a message. Raise max_msg_size, max_bytes and max_payload to 4096 or more.`;
        throw new CodedError(errors.publishStream, message);
      }
      if (left < 0) {
        end.position = positionOf(event);
        break;
      }
      texts.push(text);
      end.unsent.next++;
      last = event;
    }
    if (last === undefined) return texts;
    end.lastEvent = fingerprintOf(last);
    end.timeMs = Math.max(end.timeMs, Date.parse(last.time));
    return texts;
  }
}
