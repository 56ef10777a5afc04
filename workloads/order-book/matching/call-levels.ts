import { BUY, type Side } from './queues.ts';

/** A price with the lots that are bid and offered at exactly that price. */
interface CallLevel {
  readonly price: number;
  readonly bid: number;
  readonly offered: number;
}

/**
 * Consecutive non-empty price levels in ascending order, with the cumulative demand and supply at the first of them.
 */
export interface Candidates {
  readonly levels: readonly CallLevel[];
  /** Lots bid at the first level's price or higher. */
  readonly demand: number;
  /** Lots offered below the first level's price. */
  readonly supply: number;
}

/**
 * The bid and offered volume of an auction at each price. An auction needs another round whenever a trade cancels a
 * linked order, which can happen once per pair of orders, so `add` and `candidates` take polylogarithmic time instead
 * of a pass over the book.
 */
export class CallLevels {
  private readonly prices: Int32Array;
  private readonly bids: PrefixSums;
  private readonly offers: PrefixSums;

  /** `prices` contains every price that `add` will be called with, in any order. */
  constructor(prices: ReadonlySet<number>) {
    this.prices = Int32Array.from(prices).sort();
    this.bids = new PrefixSums(prices.size);
    this.offers = new PrefixSums(prices.size);
  }

  /** Adds volume at a price, or removes it when `lots` is negative. */
  add(side: Side, price: number, lots: number): void {
    const index = this.first((at) => (this.prices[at] as number) >= price);
    (side === BUY ? this.bids : this.offers).add(index, lots);
  }

  /**
   * Returns the candidates for the auction's clearing price: the two price levels on each side of the point where
   * supply exceeds demand. Traded volume rises and surplus falls toward that point. Two levels tie only if the lower
   * has no bids and the higher has no offers, so three levels cannot tie.
   */
  candidates(): Candidates {
    const { prices, bids, offers } = this;
    const allBids = bids.before(prices.length);
    const crossing = this.first((at) => allBids - bids.before(at) < offers.before(at + 1));
    const below = this.previous(crossing);
    const above = this.next(crossing);
    const indexes = [this.previous(below), below, above, this.next(above + 1)].filter(
      (at) => at >= 0 && at < prices.length,
    );
    const [lowest = 0] = indexes;
    return {
      levels: indexes.map((at) => ({ price: prices[at] as number, bid: bids.at(at), offered: offers.at(at) })),
      demand: allBids - bids.before(lowest),
      supply: offers.before(lowest),
    };
  }

  /** The last non-empty level below `index`, or -1. */
  private previous(index: number): number {
    const volume = this.volumeBefore(index);
    return volume === 0 ? -1 : this.first((at) => this.volumeBefore(at + 1) >= volume);
  }

  /** The first non-empty level at or above `index`, or the number of levels. */
  private next(index: number): number {
    const volume = this.volumeBefore(Math.min(index, this.prices.length));
    return this.first((at) => this.volumeBefore(at + 1) > volume);
  }

  private volumeBefore(index: number): number {
    return this.bids.before(index) + this.offers.before(index);
  }

  /** Binary search for the first level that satisfies a monotonic condition. Returns the number of levels if none does. */
  private first(holds: (index: number) => boolean): number {
    let low = 0;
    let high = this.prices.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (holds(middle)) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}

/** A Fenwick tree. Sums are exact, because a book holds at most 2^52 lots. */
class PrefixSums {
  private readonly tree: Float64Array;

  constructor(length: number) {
    this.tree = new Float64Array(length + 1);
  }

  add(index: number, amount: number): void {
    const { tree } = this;
    for (let node = index + 1; node < tree.length; node += node & -node) tree[node] = (tree[node] as number) + amount;
  }

  /** The sum of the values below `index`. */
  before(index: number): number {
    let sum = 0;
    for (let node = index; node > 0; node -= node & -node) sum += this.tree[node] as number;
    return sum;
  }

  at(index: number): number {
    return this.before(index + 1) - this.before(index);
  }
}
