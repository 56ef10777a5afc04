import { createHash } from 'node:crypto';
import type { Exchange } from '../../exchange/exchange.ts';
import { BUY, SELL } from '../../matching/book.ts';

/** Members take a fingerprint for comparison at the first batch in each interval of this many log entries. */
const INTERVAL_ENTRIES = 256;
const KEPT = 8;

/** The number of price levels hashed per side, divided among all symbols. Each symbol gets at least MIN_LEVELS. */
const LEVELS = 2_000;
const MIN_LEVELS = 10;

/**
 * Returns a hash (16 hex digits) of the order and trade counts, the top price levels of each symbol, and the fees. It is equal on
 * all members that have applied the same commands. It takes no longer than a group commit, regardless of the book's
 * size.
 */
export function fingerprint({ sequence, orders, markets, ledger }: Exchange): string {
  const numbers = [sequence, orders.open, orders.closedCount];
  const depth = Math.max(MIN_LEVELS, Math.floor(LEVELS / markets.size));
  for (const { book, tradeSequence } of markets.values()) {
    numbers.push(tradeSequence, book.lastPrice, book.phase, book.size);
    for (const side of [BUY, SELL] as const) {
      const end = numbers.length + 2 * depth;
      book.levels(side, (price, volume) => numbers.push(price, volume) < end);
    }
  }
  for (const asset of ledger.assets.values())
    numbers.push(Number(asset.total / asset.unit), Number(ledger.available(ledger.feeAccount, asset) / asset.unit));
  return createHash('sha256').update(Float64Array.from(numbers)).digest('hex').slice(0, 16);
}

/** The most recent fingerprints, keyed by log index. All members take them at the same indexes. */
export class Fingerprints {
  private readonly taken = new Map<number, string>();
  private lastInterval = 0;

  /** Called after the batch at log index `entry` has been applied. */
  applied(entry: number, exchange: Exchange): void {
    const interval = Math.floor(entry / INTERVAL_ENTRIES);
    if (interval === this.lastInterval) return;
    this.lastInterval = interval;
    this.taken.set(entry, fingerprint(exchange));
    const [oldest] = this.taken.keys();
    if (this.taken.size > KEPT && oldest !== undefined) this.taken.delete(oldest);
  }

  /** Serializes the fingerprints, for example as `512:0f3c…,771:9a21…`. */
  toString(): string {
    return Array.from(this.taken, ([entry, value]) => `${entry}:${value}`).join(',');
  }
}

/** Parses the output of `Fingerprints.toString`, skipping malformed items. */
export function parseFingerprints(text: string): ReadonlyMap<string, string> {
  const pairs = text.split(',', KEPT).map((pair) => /^(\d{1,16}):([0-9a-f]{16})$/.exec(pair));
  return new Map(pairs.flatMap((found) => (found?.[1] && found[2] ? [[found[1], found[2]]] : [])));
}
