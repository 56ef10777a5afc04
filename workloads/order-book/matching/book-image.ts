import type { CopyArray } from './copy-array.ts';
import { float64View } from './int32-arrays.ts';
import type { Matcher } from './matcher.ts';
import { LINKED, NEXT, PARTNER, REMAINING, TERMS } from './order-records.ts';
import { BUY, SELL, type Side } from './queues.ts';

/**
 * The orders of a book at one instant. Creating it copies the records and visits each price level, but no order. The
 * lists yield slots of this image, in the order of `Book.eachOrder`, `Book.eachStop` and `Book.eachCalled`.
 */
export class BookImage {
  private readonly words: Int32Array;
  private readonly ids: Float64Array;
  private readonly extras: Int32Array;
  /** The first order of each queue. */
  private readonly heads: Readonly<Record<'bids' | 'asks' | 'stops' | 'called', readonly number[]>>;

  constructor({ orders, queues, stops, call }: Matcher, copy: CopyArray) {
    const words = copy(orders.words.subarray(0, orders.usedWords));
    this.words = words;
    this.ids = float64View(words);
    this.extras = copy(orders.extras.subarray(0, orders.usedWords));
    this.heads = {
      bids: queues.heads(BUY),
      asks: queues.heads(SELL),
      stops: stops === undefined ? [] : stops.heads(BUY).concat(stops.heads(SELL)),
      called: [call.head],
    };
  }

  resting(side: Side): Iterable<number> {
    return this.queued(side === BUY ? this.heads.bids : this.heads.asks);
  }

  /** The waiting stop orders of both sides, the buy orders first. */
  stops(): Iterable<number> {
    return this.queued(this.heads.stops);
  }

  called(): Iterable<number> {
    return this.queued(this.heads.called);
  }

  idAt(slot: number): number {
    return this.ids[slot >> 1] as number;
  }

  shownAt(slot: number): number {
    return this.words[slot + REMAINING] as number;
  }

  /** Returns the ID of the order that is linked to the one at `slot`, or 0 if there is none. */
  partnerAt(slot: number): number {
    return ((this.words[slot + TERMS] as number) & LINKED) === 0 ? 0 : this.idAt(this.extras[slot + PARTNER] as number);
  }

  private *queued(heads: readonly number[]): Iterable<number> {
    for (const head of heads) for (let slot = head; slot !== 0; slot = this.words[slot + NEXT] as number) yield slot;
  }
}
