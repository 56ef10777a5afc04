import { OrderRecords } from './order-records.ts';

/** The order records of the component that owns the books. `words` may be replaced when it grows. */
export interface Host {
  readonly words: Int32Array;
  /** The host's capacity in orders, if it preallocates. */
  readonly room?: number;
}

/**
 * The record count (2 MiB of records) from which a book counts as large. A host may have many books, but few can be
 * large.
 */
const LARGE = 65_536;
/** Extra records to allocate, because the first record does not start at offset 0. */
const SPARE = 2;

/**
 * The order records of a book whose host keeps its own record of each order and uses that record's offset as the order
 * ID. One word of the host's record, which is already cached whenever the order is accessed, holds the order's slot in
 * the book. This saves an index lookup and a cache line. The word must be 0 in every new record.
 */
export class HostedOrders extends OrderRecords {
  private readonly host: Host;
  /** The offset, within the host's record of an order, of the word that holds the order's slot in the book. */
  private readonly word: number;

  constructor(host: Host, word: number) {
    super();
    this.host = host;
    this.word = word;
  }

  find(id: number): number {
    return this.host.words[id + this.word] as number;
  }

  add(id: number): number {
    const slot = this.take(id);
    this.host.words[id + this.word] = slot;
    return slot;
  }

  remove(slot: number): void {
    this.host.words[((this.ids[slot >> 1] as number) | 0) + this.word] = 0;
    this.give(slot);
  }

  emptied(): HostedOrders {
    return new HostedOrders(this.host, this.word);
  }

  /**
   * Grows a large book to its host's full capacity in one step. Untouched memory costs nothing, whereas each resize
   * blocks all commands while it copies.
   */
  protected override roomAfter(records: number): number {
    return Math.max(super.roomAfter(records), records < LARGE ? 0 : (this.host.room ?? 0) + SPARE);
  }
}
