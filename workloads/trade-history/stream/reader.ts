import { CodedError } from '@sluice/kit';
import { parseTrade } from '../../order-book/publishing/trade-message.ts';
import { historyErrors } from '../errors.ts';
import type { TradeRow } from '../store/schema.ts';
import { tradeRowOf } from '../store/trades.ts';

export interface StreamReader {
  /** Returns the next trades without waiting for new ones. After a rejection, the reader is unusable. */
  read(): Promise<{ readonly trades: readonly TradeRow[]; readonly hasMore: boolean }>;
  close(): Promise<void> | void;
}

/**
 * Opens a reader at the last message that starts with trade `number` or an earlier one, or else at the first message.
 * The overlap shows whether the stream belongs to this history.
 */
export type OpenStream = (number: number) => Promise<StreamReader>;

/** Parses a JetStream batch or a single Redis entry. Throws SLUICE_HISTORY_DIFFERS for any other message. */
export function parseMessage(text: string, position: string | number): TradeRow[] {
  try {
    const message = JSON.parse(text);
    return (message.trades ?? [message]).map((value: unknown) => {
      const trade = parseTrade(value);
      if (trade === undefined) throw new Error('a field is missing');
      return tradeRowOf(trade);
    });
  } catch (cause) {
    const message = `Message ${position} of the stream is not a trade. Check --subject, and use a dedicated stream.`;
    throw new CodedError(historyErrors.differs, message, { cause });
  }
}
