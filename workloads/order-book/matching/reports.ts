/**
 * The types of reports, which the engine writes one per event, in order. Values up to 5 match the report text that
 * `make oracle` hashes when it replays a benchmark workload.
 */
export const ReportType = {
  accepted: 0,
  trade: 1,
  cancelled: 2,
  modified: 3,
  cancelRejected: 4,
  modifyRejected: 5,
  rejected: 6,
  /** Reports that a stop order was triggered and enters the book with the report's price and quantity. */
  triggered: 7,
  /** Reports a prevented self-trade: two orders of one owner were both reduced by the report's quantity. */
  prevented: 8,
} as const;

/** Why an order was canceled or rejected. It is 0 in reports that need no reason. */
export const Reason = {
  none: 0,
  byRequest: 1,
  immediateRemainder: 2,
  notResting: 3,
  duplicateId: 4,
  wouldMatch: 5,
  notFillable: 6,
  bookFull: 7,
  /** Trading is halted, so the book accepts no orders. */
  halted: 8,
  /** The book is collecting orders for an auction and accepts only plain limit orders. */
  notInAuction: 9,
  outOfBand: 10,
  /** A stop order needs a last trade price to compare with, and there is none yet. */
  noLastPrice: 11,
  /** The order to link to does not exist, is already linked, or is on the other side. */
  badPartner: 12,
  /** A stop order that has not been triggered cannot be replaced. */
  waiting: 13,
  selfTrade: 14,
  /** The order was canceled because the other order of its one-cancels-the-other pair traded or left the book. */
  byPartner: 15,
  expired: 16,
  killed: 17,
} as const;

/** Words per record: type | side << 8 | reason << 16, price, quantity, sequence, id (float64), counterparty id (float64). */
export const REPORT_WORDS = 8;
const PROGRESS_STEPS = 4_096;

/**
 * A preallocated buffer of reports. The engine fills it, and its owner empties it by setting `count` to 0. If it fills
 * up during matching, `overflow` must make room, either by consuming the records and resetting `count` or by calling
 * `grow`.
 */
export class Reports {
  words: Int32Array;
  /** The same memory as float64: ids of record `i` are `doubles[4 * i + 2]` and `doubles[4 * i + 3]`. */
  doubles: Float64Array;
  /** Number of records in the buffer. */
  count = 0;
  /** Called at intervals during a long message. It must not use the book. */
  onProgress: () => void = () => undefined;
  private untilProgress = PROGRESS_STEPS;
  private readonly overflow: (reports: Reports) => void;

  /** `capacity` is the number of records that fit before `overflow` is called. The default `overflow` doubles it. */
  constructor(capacity: number, overflow: (reports: Reports) => void = (full) => full.grow()) {
    this.words = new Int32Array(capacity * REPORT_WORDS);
    this.doubles = new Float64Array(this.words.buffer);
    this.overflow = overflow;
  }

  /** Counts `steps` of work, each about as long as one report or the visit of one order. */
  countWork(steps: number): void {
    this.untilProgress -= steps;
    if (this.untilProgress > 0) return;
    this.untilProgress = PROGRESS_STEPS;
    this.onProgress();
  }

  grow(): void {
    const words = new Int32Array(this.words.length * 2);
    words.set(this.words);
    this.useBuffer(words, new Float64Array(words.buffer));
  }

  /** Switches to another buffer without changing `count`. `words` and `doubles` must be views of the same memory. */
  useBuffer(words: Int32Array, doubles: Float64Array): void {
    this.words = words;
    this.doubles = doubles;
  }

  push(head: number, price: number, quantity: number, sequence: number, id: number, counterparty: number): void {
    if (this.count * REPORT_WORDS === this.words.length) this.overflow(this);
    const at = this.count * REPORT_WORDS;
    const words = this.words;
    words[at] = head;
    words[at + 1] = price;
    words[at + 2] = quantity;
    words[at + 3] = sequence;
    const doubles = this.doubles;
    const half = at >> 1;
    doubles[half + 2] = id;
    doubles[half + 3] = counterparty;
    this.count++;
  }
}
