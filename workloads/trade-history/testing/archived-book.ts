import { Archive, type Progress } from '../../order-book/backup/archive.ts';
import { continueHistory } from '../../order-book/backup/continue-history.ts';
import { restore } from '../../order-book/backup/restore.ts';
import { restoreInPlace } from '../../order-book/backup/restore-in-place.ts';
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
  readonly exchange: Exchange;
  readonly target: MemoryTarget;
  readonly archive: Archive;
  readonly published: PublishedTrade[] = [];
  private readonly timeline: number;

  constructor(exchange = new Exchange(), target = new MemoryTarget(), timeline = 1) {
    [this.exchange, this.target, this.timeline] = [exchange, target, timeline];
    const folder = `ns/spot/uid${timeline === 1 ? '' : `-${timeline}`}/`;
    this.archive = new Archive({ target, folder, keys: async () => ({ current: undefined, all: [] }) });
    const view = createTradeView([btc, eth], exchange.lastRestore);
    if (exchange.sequence === 0) for (const command of listing) exchange.apply(command, 1);
    exchange.listeners.push({
      trade: ({ number: symbol }, trade) => this.published.push(view(exchange.tradeNumber, { symbol, trade })),
    });
  }

  /** Returns the next timeline, after the book has lost the commands after `toSequence`. It has no snapshot yet. */
  async loseData(toSequence: number): Promise<ArchivedBook> {
    return new ArchivedBook((await restore(this.archive, { toSequence })).exchange, this.target, this.timeline + 1);
  }

  /** Returns the next timeline, after a restore in place from the backups of `source`. It has no snapshot yet. */
  async restoreInPlace(toSequence: number, source: ArchivedBook = this): Promise<ArchivedBook> {
    await this.confirm(0);
    const { exchange } = await restoreInPlace(source.archive, { toSequence }, this.archive);
    return new ArchivedBook(exchange, this.target, this.timeline + 1);
  }

  /** Returns the book of an unplanned promotion that has lost the commands after `toSequence`. It has no snapshot yet. */
  async promote(toSequence: number): Promise<ArchivedBook> {
    const { exchange } = await restore(this.archive, { toSequence });
    continueHistory(exchange, { unarchived: {} });
    return new ArchivedBook(exchange, this.target, this.timeline + 1);
  }

  /** Records that the backups have every command that was acknowledged by `timeMs`. */
  confirm(timeMs: number): Promise<void> {
    return this.archive.writeWatermark({ sequence: this.exchange.sequence, timeMs }, undefined);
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
      this.exchange.apply(command, 1, 0);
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
export function trade({
  euros = 100,
  time = '2026-01-05T10:00:00Z',
  buyer = 'alice',
  seller = 'bob',
  symbol = 'BTC-EUR',
} = {}): Command[] {
  const terms = { symbol, timeMs: Date.parse(time), price: euros * 100, quantity: 5_000 };
  return [place({ ...terms, account: seller, side: 1 }), place({ ...terms, account: buyer })];
}

/** Returns the commands that enable balances, with fees of 0.1% for makers and 0.2% for takers, and fund `trade`. */
export function enableFees(ledgerVersion: 1 | 2 = 1): Command[] {
  const timeMs = Date.parse('2026-01-05T10:00:00Z');
  const deposit = { kind: 'transfer', type: 'deposit', timeMs, amount: 10n ** 10n } as const;
  return [
    { kind: 'balances', timeMs, feeAccount: 'fees' },
    ...(ledgerVersion === 2 ? [{ kind: 'upgradeLedger', timeMs, feeAccount: 'fees' } as const] : []),
    { kind: 'asset', name: 'BTC', decimals: 8 },
    { kind: 'asset', name: 'EUR', decimals: 6 },
    { kind: 'fees', account: '', symbol: 'BTC-EUR', rates: { maker: 1_000, taker: 2_000 } },
    { kind: 'settlement', symbol: 'BTC-EUR', base: 'BTC', quote: 'EUR' },
    { ...deposit, id: '1', account: 'alice', asset: 'EUR' },
    { ...deposit, id: '2', account: 'bob', asset: 'BTC' },
  ];
}
