import { CodedError } from '@sluice/kit';
import { historyErrors } from '../errors.ts';

/** The messages of one kind of stream. */
export interface MessageFormat<Item> {
  /** What a message is, for error messages. */
  readonly name: string;
  /** The number of Redis entries to request at once. */
  readonly entriesPerRead: number;
  /** Returns undefined for a message of another kind. */
  parse(text: string): readonly Item[] | undefined;
  /** Returns the trade or command from which a reader can start with this item. */
  startOf(item: Item): number;
}

/** A read ends with the message that reaches this size, which bounds the memory and the length of a transaction. */
export const BYTES_PER_READ = 4 << 20;
/** How long a reader waits for a message. JetStream allows no less. */
export const WAIT_MS = 1_000;

/** Throws SLUICE_HISTORY_DIFFERS for a message of another kind. */
export function parseMessage<Item>(format: MessageFormat<Item>, text: string, id: string | number): readonly Item[] {
  const items = format.parse(text);
  if (items !== undefined) return items;
  const message = `Message ${id} of the stream is not ${format.name}. Check the subject, and use a dedicated stream.`;
  throw new CodedError(historyErrors.differs, message);
}
