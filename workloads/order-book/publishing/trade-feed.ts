import { parseJson, propertiesOf } from '@sluice/contract';
import { errors } from '../errors.ts';
import type { SkippedTrades } from '../exchange/exchange.ts';
import { foreignStream, type StreamEnd, textOf } from './broker.ts';
import { type Cursor, contradiction, type Feed, type Skip } from './feed.ts';
import type { Handover } from './handover-record.ts';
import { missing, OutboxReader } from './outbox-reader.ts';
import type { SharedProgress } from './shared-progress.ts';
import { bodyLimitOf, MAX_TRADE_BYTES, SHORTEST_TRADE_BYTES, type SizeLimit, tooLarge } from './size-limit.ts';
import { isSameTrade, type PublishedTrade, parseTrade, type TradeView } from './trade-message.ts';

/** The maximum number of trades in one append, unless the broker has a lower limit. */
const LARGEST_BATCH = 1_000;
const ENVELOPE_BYTES = textOf([]).length;

export interface TradeFeedOptions {
  readonly directory: string;
  /** The `description` of the broker. */
  readonly description: string;
  readonly source: SharedProgress;
  readonly view: TradeView;
  readonly skippedTrades?: SkippedTrades | undefined;
}

export class TradeFeed implements Feed {
  readonly content = 'trades';
  private readonly options: TradeFeedOptions;
  private readonly reader: OutboxReader;

  constructor(options: TradeFeedOptions) {
    this.options = options;
    this.reader = new OutboxReader(options.directory);
  }

  positionOf(end: StreamEnd): number {
    return this.parse(end).lastNumber;
  }

  skip(end: StreamEnd, { demoted, promoted: { trades: through } }: Handover): Skip | undefined {
    const after = this.positionOf(end);
    // An empty stream starts with the first trade of the outbox anyway.
    if (after === 0 || after !== demoted.trades || through <= after) return undefined;
    return skipMessage(after, through);
  }

  async resume(end: StreamEnd): Promise<Cursor> {
    const { description, source, view, directory } = this.options;
    const { lastNumber, lastTrade } = this.parse(end);
    const { first, origin } = await this.reader.bounds();
    const written = source.written();
    if (lastNumber > written) {
      const problem = `The ${description} ends at trade ${lastNumber}, but the order book has only ${written} trades`;
      throw contradiction(errors.publishAhead, problem);
    }
    let skip = this.skipAfterLoss(lastNumber, first);
    let next = lastNumber === 0 ? origin : (skip?.through ?? lastNumber) + 1;
    if (next < first) throw missing(directory, next);
    if (lastTrade !== undefined && lastNumber >= first) {
      const [stored] = await this.reader.read(lastNumber, 1, written);
      if (stored !== undefined && !isSameTrade(view(lastNumber, stored), lastTrade)) {
        const problem = `Trade ${lastNumber} in the ${description} differs from the order book's trade with that number`;
        throw contradiction(errors.publishDiffers, problem);
      }
    }
    return {
      position: () => skip?.after ?? next - 1,
      next: async (limit) => {
        if (skip !== undefined) {
          const message = skip;
          skip = undefined;
          return { message, lingerMs: 0 };
        }
        const trades = await this.read(next, limit);
        next += trades.length;
        return trades.length === 0 ? undefined : { message: trades, lingerMs: 0 };
      },
    };
  }

  close(): Promise<void> {
    return this.reader.close();
  }

  /**
   * Returns the message that takes a stream past the numbers that a lost primary may have issued. The stream must have
   * every trade before them, and the outbox, which starts at `first`, every trade after them.
   */
  private skipAfterLoss(lastNumber: number, first: number): Skip | undefined {
    const { skippedTrades } = this.options;
    if (skippedTrades === undefined || lastNumber === 0) return undefined;
    const { after, through } = skippedTrades;
    const endsInRange = after <= lastNumber && lastNumber < through;
    return endsInRange && first <= through + 1 ? skipMessage(lastNumber, through) : undefined;
  }

  /** Reads the trades of one message. A limit that no trade fits is reported even if there is no trade yet. */
  private async read(from: number, limit: SizeLimit): Promise<PublishedTrade[]> {
    const { source, view, description } = this.options;
    const fitting = Math.min(LARGEST_BATCH, Math.floor((bodyLimitOf(limit) - ENVELOPE_BYTES) / MAX_TRADE_BYTES));
    const stored = from > source.written() ? [] : await this.reader.read(from, Math.max(1, fitting), source.written());
    const trades = stored.map((trade, index) => view(from + index, trade));
    if (fitting > 0) return trades;
    const bytes = Math.max(ENVELOPE_BYTES + SHORTEST_TRADE_BYTES, Buffer.byteLength(textOf(trades)));
    if (bytes > bodyLimitOf(limit)) throw tooLarge(description, limit, bytes);
    return trades;
  }

  private parse(end: StreamEnd): { lastNumber: number; lastTrade?: PublishedTrade | undefined } {
    if (typeof end === 'number') return { lastNumber: end };
    const { trades, skippedThrough } = propertiesOf(parseJson(end));
    const lastTrade = Array.isArray(trades) ? parseTrade(trades.at(-1)) : undefined;
    const lastNumber = Number(lastTrade?.number ?? skippedThrough);
    if (Number.isInteger(lastNumber) && lastNumber > 0) return { lastNumber, lastTrade };
    throw foreignStream(this.options.description, this.content);
  }
}

function skipMessage(after: number, through: number): Skip {
  return { after, through, text: JSON.stringify({ trades: [], skippedThrough: String(through) }) };
}
