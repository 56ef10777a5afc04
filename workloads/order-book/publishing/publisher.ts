import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';
import type { BrokerSession } from './broker.ts';
import { missing, type OutboxReader } from './outbox-reader.ts';
import { PublisherLoop, type PublisherLoopOptions, watchLoss } from './publisher-loop.ts';
import { isSameTrade, type TradeView } from './trade-message.ts';

/** The maximum number of appends in flight. */
const WINDOW = 4;

export interface PublisherOptions extends PublisherLoopOptions<BrokerSession> {
  readonly directory: string;
  readonly reader: OutboxReader;
  readonly view: TradeView;
  /**
   * Called with the number of the last trade that the broker holds. The number decreases if the broker loses trades.
   */
  readonly onAcknowledged: (number: number) => void;
  /** Called with the number of acknowledged trades that the broker has lost. They are published again. */
  readonly onTradesLost: (trades: number) => void;
}

/**
 * Publishes the trades of an outbox to a broker, exactly once and in order. Each session resumes from the position that
 * the broker reports, never from state in this process. If this order book cannot have written the stream, or the
 * stream lacks trades that the outbox no longer has, publishing stops until an administrator fixes the problem.
 *
 * In a replicated order book, only the leader publishes. A stale leader is harmless, because the broker accepts a trade
 * only directly after its predecessor.
 */
export class Publisher extends PublisherLoop<BrokerSession, PublisherOptions> {
  protected readonly items = 'Trades';
  private acknowledged = 0;

  override async stop(drainMs: number): Promise<void> {
    await super.stop(drainMs);
    await this.options.reader.close();
  }

  protected follow(session: BrokerSession): void {
    this.confirm(Math.min(session.lastNumber, this.options.source.written()));
  }

  protected async publish(session: BrokerSession, onProgress: () => void): Promise<void> {
    const next = await this.resumePosition(session);
    this.confirm(next - 1);
    await this.checkSize(session, next);
    this.options.onState({ state: 'publishing' });
    await this.send(session, next, onProgress);
  }

  /**
   * Returns the number of the first trade that the broker lacks. Throws if the stream does not match this order book.
   */
  private async resumePosition({ lastNumber, lastTrade }: BrokerSession): Promise<number> {
    const { broker, reader, source, view, directory } = this.options;
    const { first, origin } = await reader.bounds();
    const written = source.written();
    if (lastNumber > written) {
      const message = `The ${broker.description} ends at trade ${lastNumber}, but the order book has only ${written} trades. The stream belongs to another order book, or this one was restored to an earlier time or promoted without the last commands of its primary. Publishing is stopped. Use a new, dedicated stream, or restore the order book's newer data.`;
      throw new CodedError(errors.publishAhead, message);
    }
    const next = lastNumber === 0 ? origin : lastNumber + 1;
    if (next < first) throw missing(directory, next);
    if (lastTrade !== undefined && lastNumber >= first) {
      const [stored] = await reader.read(lastNumber, 1, written);
      if (stored !== undefined && !isSameTrade(view(lastNumber, stored), lastTrade)) {
        const message = `Trade ${lastNumber} in the ${broker.description} differs from the order book's trade with that number. The stream belongs to another order book, or this one was restored to an earlier time or promoted without the last commands of its primary. Publishing is stopped. Use a new, dedicated stream, or restore the order book's newer data.`;
        throw new CodedError(errors.publishDiffers, message);
      }
    }
    return next;
  }

  /**
   * Throws if the next trade exceeds the broker's size limit. The check runs before the session is reported as healthy,
   * so that the publisher's state does not flap between healthy and failed.
   */
  private async checkSize(session: BrokerSession, next: number): Promise<void> {
    const { reader, source, view } = this.options;
    if (session.checkSize === undefined || next > source.written()) return;
    const [stored] = await reader.read(next, 1, source.written());
    if (stored !== undefined) session.checkSize(view(next, stored));
  }

  /** Sends trades with up to `WINDOW` appends in flight. New trades accumulate into the next batch in the meantime. */
  private async send(session: BrokerSession, from: number, onProgress: () => void): Promise<void> {
    const { reader, source, view } = this.options;
    const unlessLost = watchLoss(session, () => source.wake());
    const inFlight: { readonly last: number; readonly done: Promise<void> }[] = [];
    let next = from;
    for (;;) {
      while (inFlight.length < WINDOW && next <= source.written() && !source.isStandby()) {
        const stored = await reader.read(next, session.batch, source.written());
        const number = next;
        next += stored.length;
        const done = this.withTimeout(session.append(stored.map((trade, index) => view(number + index, trade))));
        done.catch(() => undefined);
        inFlight.push({ last: next - 1, done });
      }
      const oldest = inFlight.shift();
      if (oldest !== undefined) {
        await unlessLost(oldest.done);
        this.confirm(oldest.last);
        onProgress();
      } else if (this.stopping || source.isStandby()) return;
      else await unlessLost(source.above(next - 1));
    }
  }

  private confirm(number: number): void {
    if (number < this.acknowledged) this.options.onTradesLost(this.acknowledged - number);
    this.acknowledged = number;
    this.options.onAcknowledged(number);
  }
}
