import { hash, randomInt } from 'node:crypto';
import type { CopyArray } from '../../matching/copy-array.ts';
import type { Accounts } from '../accounts.ts';
import type { ByteReader, ByteWriter } from '../bytes.ts';
import { type ClientId, hasId } from './client-ids.ts';

// An entry has a key of three words, and one bit for each of 32 consecutive numeric IDs. A text ID takes a whole entry.
const ENTRY_WORDS = 4;
const BITS_AT = 3;
const PAGE_BITS = 10;
const PAGE_ENTRIES = 1 << PAGE_BITS;
/** The time in which a page takes orders, and so the most by which an ID is kept longer than required. */
const PAGE_MS = 5_000;
/** About two million entries, or 50 MB with their index. */
const MAX_PAGES = 2_048;
const BUCKETS = 1 << 20;
/** Entry numbers must remain small integers, which V8 does not allocate. */
const RENUMBER_AT = 1 << 29;

interface Page {
  readonly entries: Int32Array<ArrayBuffer>;
  /** For each entry, the distance to the previous entry of its bucket, or 0. */
  readonly older: Int32Array;
  /** No order in this page was placed later. */
  readonly throughMs: number;
  size: number;
}

/**
 * Recognizes the client order IDs of closed orders that were evicted while their clients may still retry them. Entries
 * are only appended, and pages expire as a whole. All times come from commands, so every member decides alike.
 */
export class EvictedIds {
  /** How long after its placement an order is recognized. */
  retryMs = 0;
  private readonly accounts: Accounts;
  private readonly pages: Page[] = [];
  /** The number of the newest entry of each bucket. Each page has PAGE_ENTRIES numbers, and the first starts at 1. */
  private heads = new Int32Array(0);
  private dropped = 0;
  /** The key of the ID that is being looked up or added, followed by its bit. */
  private readonly key = new Int32Array(ENTRY_WORDS);
  // Clients choose the IDs, so a random seed prevents them from forcing long chains.
  private readonly seed = randomInt(2 ** 30);

  constructor(accounts: Accounts) {
    this.accounts = accounts;
  }

  get bytes(): number {
    return this.pages.length * PAGE_ENTRIES * ENTRY_WORDS * Int32Array.BYTES_PER_ELEMENT;
  }

  /** Whether orders with new IDs must be rejected for now, because no page may be dropped early. */
  isFull(clock: { now(): number }): boolean {
    const oldest = this.pages.length < MAX_PAGES ? undefined : this.pages.at(-MAX_PAGES);
    return oldest !== undefined && this.isLive(oldest, clock.now());
  }

  /** `name` is that of the account, which is needed if it has no index. */
  has(account: number, name: string, id: ClientId, nowMs: number): boolean {
    if (this.pages.length === 0 || !this.setKey(account, name, id)) return false;
    const bit = this.key[BITS_AT] as number;
    for (let number = this.newest(); number !== 0; number = this.before(number)) {
      const page = this.pageOf(number);
      const bits = page.entries[wordOf(number) + BITS_AT] as number;
      if ((bits & bit) !== 0 && this.isLive(page, nowMs)) return true;
    }
    return false;
  }

  /** Returns whether an order that is evicted at `nowMs` must be added. It also drops the pages that have expired. */
  needs(placedMs: number, nowMs: number): boolean {
    while (this.pages.length > 0 && !this.isLive(this.pages[0] as Page, nowMs)) {
      this.pages.shift();
      this.dropped += PAGE_ENTRIES;
    }
    return this.retryMs > 0 && nowMs - placedMs <= this.retryMs;
  }

  add(account: number, id: ClientId, placedMs: number, nowMs: number): void {
    if (!this.setKey(account, '', id)) return;
    const known = this.pages.length === 0 ? 0 : this.newest();
    if (known !== 0 && placedMs <= this.pageOf(known).throughMs) {
      const { entries } = this.pageOf(known);
      const at = wordOf(known) + BITS_AT;
      entries[at] = (entries[at] as number) | (this.key[BITS_AT] as number);
      return;
    }
    const last = this.pages.at(-1);
    if (last === undefined || last.size === PAGE_ENTRIES || placedMs > last.throughMs)
      this.addPage(Math.ceil(Math.max(placedMs, nowMs)) + PAGE_MS);
    this.append();
  }

  /** Captures the table now, and returns a function that writes it and yields after each page. */
  capture(copy: CopyArray): (writer: ByteWriter) => Generator<void, void, void> {
    const pages = this.pages.map(({ entries, throughMs, size }) => ({
      throughMs,
      words: copy(entries.subarray(0, size * ENTRY_WORDS)),
    }));
    return function* (writer) {
      writer.u32(pages.length);
      for (const { throughMs, words } of pages) {
        writer.u53(throughMs);
        writer.u32(words.length / ENTRY_WORDS);
        for (const word of words) writer.u32(word);
        yield;
      }
    };
  }

  /** Reads what `capture` has written into an empty table. */
  read(reader: ByteReader): void {
    for (let pages = reader.u32(); pages > 0; pages--) {
      this.addPage(reader.u53());
      for (let entries = reader.u32(); entries > 0; entries--) {
        for (let word = 0; word < ENTRY_WORDS; word++) this.key[word] = reader.u32();
        this.append();
      }
    }
  }

  /** A page from the future expires too, so that a clock that was wrong cannot keep the table full. */
  private isLive({ throughMs }: Page, nowMs: number): boolean {
    return Math.abs(nowMs - throughMs) <= this.retryMs;
  }

  /** Returns false for an order without an ID. No ID affects the third word, so none can pass for another account's. */
  private setKey(account: number, name: string, id: ClientId): boolean {
    if (!hasId(id)) return false;
    const { key } = this;
    const { low, high, text } = id;
    this.accounts.readHash(account, name, key);
    if (text === '') {
      key[0] = (key[0] as number) ^ (low >>> 5);
      key[1] = (key[1] as number) ^ high;
      key[BITS_AT] = 1 << (low & 31);
      return true;
    }
    const digest = hash('sha256', text, 'buffer');
    key[0] = (key[0] as number) ^ digest.readInt32LE(0);
    key[1] = (key[1] as number) ^ digest.readInt32LE(4);
    key[2] = ~(key[2] as number);
    key[BITS_AT] = 1;
    return true;
  }

  /** Returns the number of the newest entry with the key, or 0. */
  private newest(): number {
    return this.firstMatch(this.heads[this.bucket()] as number);
  }

  private before(number: number): number {
    return this.firstMatch(this.olderThan(number));
  }

  private firstMatch(from: number): number {
    const { key } = this;
    for (let number = from; number > this.dropped; number = this.olderThan(number)) {
      const { entries } = this.pageOf(number);
      const at = wordOf(number);
      if (entries[at] === key[0] && entries[at + 1] === key[1] && entries[at + 2] === key[2]) return number;
    }
    return 0;
  }

  private olderThan(number: number): number {
    const distance = this.pageOf(number).older[placeOf(number)] as number;
    return distance === 0 ? 0 : number - distance;
  }

  private pageOf(number: number): Page {
    return this.pages[(number - this.dropped - 1) >> PAGE_BITS] as Page;
  }

  private bucket(): number {
    let mixed = this.seed;
    for (let word = 0; word < BITS_AT; word++) {
      mixed = Math.imul(mixed ^ (this.key[word] as number), 0x85ebca6b);
      mixed ^= mixed >>> 15;
    }
    return mixed & (BUCKETS - 1);
  }

  private addPage(throughMs: number): void {
    if (this.heads.length === 0) this.heads = new Int32Array(BUCKETS);
    if (this.dropped >= RENUMBER_AT) {
      this.heads = this.heads.map((number) => Math.max(0, number - this.dropped));
      this.dropped = 0;
    }
    const entries = new Int32Array(PAGE_ENTRIES * ENTRY_WORDS);
    this.pages.push({ entries, older: new Int32Array(PAGE_ENTRIES), throughMs, size: 0 });
  }

  /** Adds the key and its bit to the last page. */
  private append(): void {
    const page = this.pages.at(-1) as Page;
    const number = this.dropped + (this.pages.length - 1) * PAGE_ENTRIES + page.size + 1;
    const bucket = this.bucket();
    const head = this.heads[bucket] as number;
    page.entries.set(this.key, page.size * ENTRY_WORDS);
    page.older[page.size++] = head > this.dropped ? number - head : 0;
    this.heads[bucket] = number;
  }
}

function placeOf(number: number): number {
  return (number - 1) & (PAGE_ENTRIES - 1);
}

function wordOf(number: number): number {
  return placeOf(number) * ENTRY_WORDS;
}
