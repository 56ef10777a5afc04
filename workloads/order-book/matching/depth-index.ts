import { NO_ASK } from './ladder.ts';
import { type OrderRecords, OWNER_SHIFT, PRICE, SIDE_BIT, TERMS } from './order-records.ts';
import type { Reports } from './reports.ts';
import { VolumeTrees } from './volume-trees.ts';

/** Word offsets within an order's entry: what the trees count for it, and what has happened to it since. */
const LOTS = 0;
const KEY = 1;
const TREE = 2;
const CHANGE = 3;
const LEFT_BOOK = 1;
const RESTS = 2;
/** Each order needs up to two nodes. The rest may be left over from earlier orders. */
const NODES_PER_ORDER = 2.5;

/**
 * The open volume of a book by price, in total and per owner. It answers a fill-or-kill order in a few dozen steps.
 * Matching only marks the orders that it changes, and the next query counts them again.
 */
export class DepthIndex {
  private readonly orders: OrderRecords;
  private readonly reports: Reports;
  /** Trees 0 and 1 hold the two sides, and tree `2 × owner + side` that owner's part. The best price has the lowest key. */
  private readonly trees: VolumeTrees;
  /** Four words for each order record, which has eight. */
  private entries = new Int32Array(0);
  /** The slots of the changed orders. An ordinary array would release its memory each time that it is emptied. */
  private changed = new Int32Array(0);
  private changes = 0;

  constructor(orders: OrderRecords, reports: Reports) {
    this.reports = reports;
    this.orders = orders;
    this.trees = new VolumeTrees(Math.ceil(NODES_PER_ORDER * orders.count));
  }

  /** Whether earlier orders have left so many empty nodes that the index should be discarded. */
  get isBloated(): boolean {
    return this.trees.nodes + 2 * this.changes > NODES_PER_ORDER * this.orders.count + 4_096;
  }

  /** Records that the order at `slot` has entered the book, has another open quantity, or has left it. */
  touch(slot: number, rests: boolean): void {
    const at = (slot >> 3) << 2;
    if (at >= this.entries.length) this.grow();
    if (this.entries[at + CHANGE] === 0) this.changed[this.changes++] = slot;
    this.entries[at + CHANGE] = rests ? RESTS : LEFT_BOOK;
  }

  /**
   * Returns the lots on `side` up to `limit` that do not belong to `own`, which is -1 for no owner. Unless `passesOver`,
   * the count ends before the first price level with an order of `own`.
   */
  available(side: number, limit: number, own: number, passesOver: boolean): number {
    this.update();
    const { trees } = this;
    const key = keyOf(side, limit);
    if (own < 0) return trees.upTo(side, key);
    const ownTree = 2 * own + side;
    if (passesOver) return trees.upTo(side, key) - trees.upTo(ownTree, key);
    return trees.upTo(side, Math.min(key, trees.lowest(ownTree) - 1));
  }

  /** Counts the changed orders again. */
  update(): void {
    const { entries, orders } = this;
    for (let index = 0; index < this.changes; index++) {
      const slot = this.changed[index] as number;
      const at = (slot >> 3) << 2;
      const terms = orders.words[slot + TERMS] as number;
      const tree = 2 * (terms >> OWNER_SHIFT) + (terms & SIDE_BIT);
      const key = keyOf(terms & SIDE_BIT, orders.words[slot + PRICE] as number);
      const lots = entries[at + CHANGE] === RESTS ? orders.open(slot) : 0;
      const counted = entries[at + LOTS] as number;
      const isSame = entries[at + TREE] === tree && entries[at + KEY] === key;
      // Negating 0 would give -0, which V8 allocates on the heap.
      if (!isSame && counted !== 0) this.count(entries[at + TREE] as number, entries[at + KEY] as number, -counted);
      this.count(tree, key, isSame ? lots - counted : lots);
      entries[at + LOTS] = lots;
      entries[at + KEY] = key;
      entries[at + TREE] = tree;
      entries[at + CHANGE] = 0;
      this.reports.countWork(1);
    }
    this.changes = 0;
  }

  private count(tree: number, key: number, lots: number): void {
    if (lots === 0) return;
    this.trees.add(tree & SIDE_BIT, key, lots);
    if (tree > SIDE_BIT) this.trees.add(tree, key, lots);
  }

  private grow(): void {
    const grown = new Int32Array(this.orders.words.length >> 1);
    grown.set(this.entries);
    this.entries = grown;
    const changed = new Int32Array(grown.length >> 2);
    changed.set(this.changed);
    this.changed = changed;
  }
}

function keyOf(side: number, price: number): number {
  return side === 0 ? NO_ASK - price : price;
}
