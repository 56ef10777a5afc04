import { CodedError } from '@sluice/kit';
import type { errors } from '../errors.ts';
import type { Message, StreamEnd, StreamName } from './broker.ts';
import type { Handover } from './handover-record.ts';
import type { SizeLimit } from './size-limit.ts';

/** Turns the files of an outbox into the messages of a stream. Positions count trades, or commands for account events. */
export interface Feed {
  readonly content: StreamName;
  /** Returns the position of a stream, or undefined if it is on another timeline. Throws SLUICE_PUBLISH_FOREIGN. */
  positionOf(end: StreamEnd): number | undefined;
  /** Returns the message that skips the other site's part of the history, if the stream ends exactly before it. */
  skip(end: StreamEnd, handover: Handover): Skip | undefined;
  /** Throws if this order book cannot have written the stream, or cannot continue it. */
  resume(end: StreamEnd): Promise<Cursor>;
  /** Closes the file that a cursor has open. */
  close(): Promise<void> | void;
}

export interface Skip {
  readonly text: string;
  readonly after: number;
  readonly through: number;
}

export interface Cursor {
  /** Returns the position after the messages so far. */
  position(): number;
  /** Returns the next message, if there is one, and for how long more content should accumulate after it. */
  next(limit: SizeLimit): Promise<{ readonly message: Message; readonly lingerMs: number } | undefined>;
}

/** Returns the error for a stream that contradicts the order book. */
export function contradiction(error: (typeof errors)['publishAhead' | 'publishDiffers'], problem: string): CodedError {
  const message = `${problem}. The stream belongs to another order book, or this one was restored to an earlier time or promoted without the last commands of its primary. Publishing is stopped. Use a new, dedicated stream, or restore the order book's newer data.`;
  return new CodedError(error, message);
}
