import { OrderRecords } from './order-records.ts';

/** Memory of whoever owns the books. It may be another array after it grew. */
export interface Host {
  readonly words: Int32Array;
  /** Orders that it has room for, where it makes room ahead. */
  readonly room?: number;
}

/** Records of 2 MiB. A host may have many books, and few of them can be larger. */
const LARGE = 65_536;
/** The first record does not stand at the beginning. */
const SPARE = 2;

/**
 * Order records of a book whose owner has a record of each order himself, and calls the order by its offset there. One word of that
 * record, which is at hand whenever the order is, says where the book has it: no index, no search, and one cache line less. The
 * word is 0 in every record that comes new.
 */
export class HostedOrders extends OrderRecords {
  private readonly host: Host;
  /** Where in a record of the host the word is. */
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

  /** A large book takes the room of its host at once: that costs no memory until it is used, and all commands wait for a copy. */
  protected override roomAfter(records: number): number {
    return Math.max(super.roomAfter(records), records < LARGE ? 0 : (this.host.room ?? 0) + SPARE);
  }
}
