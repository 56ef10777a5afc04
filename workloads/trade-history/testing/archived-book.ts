import { Archive, type Progress } from '../../order-book/backup/archive.ts';
import { MemoryTarget } from '../../order-book/backup/testing/memory-target.ts';
import { ByteWriter } from '../../order-book/exchange/bytes.ts';
import { type Command, writeCommand } from '../../order-book/exchange/command.ts';
import { Exchange } from '../../order-book/exchange/exchange.ts';
import { btc, eth, listing, place } from '../../order-book/exchange/testing/command-flow.ts';
import { encodeHeader } from '../../order-book/log/journal/frame.ts';
import { encodeExchange } from '../../order-book/log/snapshot.ts';
import { createTradeView, type PublishedTrade } from '../../order-book/publishing/trade-message.ts';

/** An order book that writes its backups to memory. */
export class ArchivedBook {
  readonly exchange = new Exchange();
  readonly target = new MemoryTarget();
  readonly archive = new Archive({
    target: this.target,
    folder: 'ns/spot/uid/',
    keys: async () => ({ current: undefined, all: [] }),
  });
  readonly published: PublishedTrade[] = [];

  constructor() {
    const view = createTradeView([btc, eth]);
    for (const command of listing) this.exchange.apply(command, 1);
    this.exchange.listeners.push({
      trade: ({ number: symbol }, trade) => this.published.push(view(this.published.length + 1, { symbol, trade })),
    });
  }

  async snapshot(): Promise<void> {
    const payload = { progress: this.progress, content: encodeExchange(this.exchange) };
    await this.archive.writeSnapshot({ sequence: this.exchange.sequence, timeMs: 0 }, payload, undefined);
  }

  /** Applies the commands, and writes them as one segment with a frame for each. */
  append(commands: readonly Command[]): Promise<void> {
    const first = this.exchange.sequence + 1;
    const frames = commands.flatMap((command) => {
      const [writer, before] = [new ByteWriter(256), this.exchange.sequence];
      writeCommand(writer, command);
      this.exchange.apply(command, 1);
      const payload = writer.take();
      return [
        encodeHeader({ firstSequence: before + 1, epoch: 1, count: this.exchange.sequence - before, payload }),
        payload,
      ];
    });
    return this.archive.writeSegment(first, { progress: this.progress, content: Buffer.concat(frames) }, undefined);
  }

  private get progress(): Progress {
    return { entry: 1, epoch: 1, lastSequence: this.exchange.sequence };
  }
}

/** Returns two orders that make one trade. By default, alice takes bob's offer of 0.5 BTC at 100 EUR. */
export function trade({ euros = 100, time = '2026-01-05T10:00:00Z', buyer = 'alice', seller = 'bob' } = {}): Command[] {
  const terms = { timeMs: Date.parse(time), price: euros * 100, quantity: 5_000 };
  return [place({ ...terms, account: seller, side: 1 }), place({ ...terms, account: buyer })];
}
