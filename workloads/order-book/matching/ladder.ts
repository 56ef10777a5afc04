import { ChunkedBitmap, highestBit, lowestBit } from './bitmap.ts';
import { doubleCapacity } from './int32-arrays.ts';
import type { LadderBudget } from './ladder-budget.ts';
import { SparseLevels } from './sparse-levels.ts';

/**
 * The highest price in ticks. It is one below 2^31 − 1, which means "no ask", so every price is a V8 small integer
 * (Smi).
 */
export const MAX_PRICE = 2_147_483_646;
/** The best ask of an empty side, which is above every valid price. The best bid of an empty side is 0. */
export const NO_ASK = 2_147_483_647;

// A page covers 256 consecutive prices. A block covers 32, with one bitmap word and 512 bytes of levels. An order at an
// isolated price costs a page and a block (0.7 KB), whereas orders at nearby prices share them.
const PAGE_BITS = 8;
const PAGE_MASK = 255;
const BLOCK_BITS = 5;
const BLOCK_MASK = 31;
const BLOCKS_PER_PAGE = 8;
/** Log2 of the number of words per price level: head slot, tail slot and volume (a float64 over two words). */
const LEVEL_BITS = 2;
const BLOCK_LEVEL_BITS = BLOCK_BITS + LEVEL_BITS;
// Log2 of the number of words per page in `pages`. A page holds eight bitmap words, a word that summarizes them, the
// page number and references to eight blocks.
const PAGE_STRIDE_BITS = 5;
const SUMMARY = 8;
const NUMBER = 9;
const BLOCKS = 16;
// Page numbers have 23 bits: 12 select a chunk of the directory, and 11 select the entry in that chunk.
const CHUNK_BITS = 11;
const CHUNK_MASK = (1 << CHUNK_BITS) - 1;
const PAGE_COUNT = 2 ** 23;
const CHUNK_COUNT = PAGE_COUNT >>> CHUNK_BITS;
/** What the budget is charged for a block with two pages, and for a chunk with its part of the bitmap. */
const BLOCK_BYTES = 768;
const CHUNK_BYTES = 12_288;

/**
 * The price levels of one book. Both sides share one structure: the book is never crossed, so a level holds only bids
 * or only asks, and the next level below the best bid is also a bid. Access costs the same for any price in [1,
 * MAX_PRICE]. Pages and blocks are allocated only around prices in use. They are not freed when they become empty,
 * because in a wide, sparse book every other order empties one and the next order reuses it. Instead, empty ones are
 * reclaimed when the ladder has used its allowance.
 *
 * When the budget is spent, new levels go to `sparse`, which is slower but takes memory only per level. A range of 32
 * prices is never in both.
 *
 * A level is addressed by its offset in `words`; 0 means no level.
 */
export class Ladder {
  /** Level records: `words[level]` head slot, `words[level + 1]` tail slot; volume is `volumes[(level >> 1) + 1]`. */
  words = new Int32Array(64 << BLOCK_LEVEL_BITS);
  /** A float64 view of `words` for the level volumes, so that sums of quantities are exact up to 2^53. */
  volumes = new Float64Array(this.words.buffer);
  private pages = new Int32Array(16 << PAGE_STRIDE_BITS);
  /** For each block, the offset in `pages` of the bitmap word that marks its occupied levels. It is 0 for a free block and for one that holds sparse levels. */
  private bitsOf = new Int32Array(64);
  private readonly chunkOf = new Int32Array(CHUNK_COUNT);
  private directory = new Int32Array(2 << CHUNK_BITS);
  private chunks = 1;
  /** The numbers of the pages (ranges of 256 prices) that hold at least one order. */
  private readonly used = new ChunkedBitmap(PAGE_COUNT, CHUNK_BITS);
  private readonly freePages = new FreeList(16);
  private readonly freeBlocks = new FreeList(64);
  private readonly budget: LadderBudget | undefined;
  private chargedBytes = 0;
  /** The number of blocks that belong to pages, and its limit. */
  private pagedBlocks = 0;
  private allowance = 63;
  /** The number of levels to add to `sparse` before looking for empty blocks again. */
  private untilReclaim = 0;
  private sparse: SparseLevels | undefined;
  /** The first unused sparse level. Each links to the next with its head word. */
  private freeLevel = 0;

  /** Without a budget, no level is sparse. */
  constructor(budget?: LadderBudget) {
    this.budget = budget;
  }

  /** Returns this ladder's share to the budget. The ladder must not grow afterward. */
  release(): void {
    this.budget?.give(this.chargedBytes);
  }

  /** Returns the level of `price`, creating it if necessary. */
  levelFor(price: number): number {
    const base = this.pageAt(price >>> PAGE_BITS) << PAGE_STRIDE_BITS;
    const block = this.pages[base + BLOCKS + ((price & PAGE_MASK) >>> BLOCK_BITS)] as number;
    if (block === 0) return this.openLevel(price);
    return (block << BLOCK_LEVEL_BITS) | ((price & BLOCK_MASK) << LEVEL_BITS);
  }

  /** Returns the level of `price`. Orders must be resting at that price, so that the level exists. */
  levelAt(price: number): number {
    const base = this.pageAt(price >>> PAGE_BITS) << PAGE_STRIDE_BITS;
    const block = this.pages[base + BLOCKS + ((price & PAGE_MASK) >>> BLOCK_BITS)] as number;
    if (block === 0) return this.sparse?.find(price) ?? 0;
    return (block << BLOCK_LEVEL_BITS) | ((price & BLOCK_MASK) << LEVEL_BITS);
  }

  /** Marks `level` as occupied when its first order is added. */
  occupy(level: number): void {
    const pages = this.pages;
    const at = this.bitsOf[level >>> BLOCK_LEVEL_BITS] as number;
    if (at === 0) return;
    const before = pages[at] as number;
    pages[at] = before | (1 << ((level >>> LEVEL_BITS) & BLOCK_MASK));
    if (before !== 0) return;
    const base = at & ~BLOCK_MASK;
    const summary = pages[base + SUMMARY] as number;
    pages[base + SUMMARY] = summary | (1 << (at & (BLOCKS_PER_PAGE - 1)));
    if (summary === 0) this.used.add(pages[base + NUMBER] as number);
  }

  /** Marks `level` as empty when its last order is removed. */
  vacate(level: number, price: number): void {
    const pages = this.pages;
    const at = this.bitsOf[level >>> BLOCK_LEVEL_BITS] as number;
    if (at === 0) {
      this.closeSparse(level, price);
      return;
    }
    const rest = (pages[at] as number) & ~(1 << ((level >>> LEVEL_BITS) & BLOCK_MASK));
    pages[at] = rest;
    if (rest !== 0) return;
    const base = at & ~BLOCK_MASK;
    const summary = (pages[base + SUMMARY] as number) & ~(1 << (at & (BLOCKS_PER_PAGE - 1)));
    pages[base + SUMMARY] = summary;
    if (summary === 0) this.used.remove(pages[base + NUMBER] as number);
  }

  /** The lowest occupied price above `price`, or NO_ASK. */
  above(price: number): number {
    const paged = this.pagedAbove(price);
    return this.sparse === undefined ? paged : Math.min(paged, this.sparse.above(price)) | 0;
  }

  /** The highest occupied price below `price`, or 0. */
  below(price: number): number {
    const paged = this.pagedBelow(price);
    return this.sparse === undefined ? paged : Math.max(paged, this.sparse.below(price)) | 0;
  }

  private pagedAbove(price: number): number {
    const number = price >>> PAGE_BITS;
    const pages = this.pages;
    const base = this.pageAt(number) << PAGE_STRIDE_BITS;
    const word = (price & PAGE_MASK) >>> BLOCK_BITS;
    const rest = (pages[base + word] as number) & ((-1 << (price & BLOCK_MASK)) << 1);
    if (rest !== 0) return (price & ~BLOCK_MASK) | lowestBit(rest);
    const words = (pages[base + SUMMARY] as number) & ((-1 << word) << 1);
    if (words !== 0) return this.lowestIn(base, lowestBit(words));
    const next = this.used.above(number);
    if (next < 0) return NO_ASK;
    const found = this.pageAt(next) << PAGE_STRIDE_BITS;
    return this.lowestIn(found, lowestBit(pages[found + SUMMARY] as number));
  }

  private pagedBelow(price: number): number {
    const number = price >>> PAGE_BITS;
    const pages = this.pages;
    const base = this.pageAt(number) << PAGE_STRIDE_BITS;
    const word = (price & PAGE_MASK) >>> BLOCK_BITS;
    const rest = (pages[base + word] as number) & ((1 << (price & BLOCK_MASK)) - 1);
    if (rest !== 0) return (price & ~BLOCK_MASK) | highestBit(rest);
    const words = (pages[base + SUMMARY] as number) & ((1 << word) - 1);
    if (words !== 0) return this.highestIn(base, highestBit(words));
    const next = this.used.below(number);
    if (next < 0) return 0;
    const found = this.pageAt(next) << PAGE_STRIDE_BITS;
    return this.highestIn(found, highestBit(pages[found + SUMMARY] as number));
  }

  private pageAt(number: number): number {
    const chunk = this.chunkOf[number >>> CHUNK_BITS] as number;
    return this.directory[(chunk << CHUNK_BITS) | (number & CHUNK_MASK)] as number;
  }

  private lowestIn(base: number, word: number): number {
    const number = this.pages[base + NUMBER] as number;
    return (number << PAGE_BITS) | (word << BLOCK_BITS) | lowestBit(this.pages[base + word] as number);
  }

  private highestIn(base: number, word: number): number {
    const number = this.pages[base + NUMBER] as number;
    return (number << PAGE_BITS) | (word << BLOCK_BITS) | highestBit(this.pages[base + word] as number);
  }

  /** Returns the level of a price that has no block. */
  private openLevel(price: number): number {
    const hasSparseNeighbor = (this.sparse?.above((price & ~BLOCK_MASK) - 1) ?? NO_ASK + 1) <= (price | BLOCK_MASK);
    if (hasSparseNeighbor) return this.sparse?.find(price) || this.openSparse(price);
    return this.hasRoomForBlock() && this.openChunk(price) ? this.openBlock(price) : this.openSparse(price);
  }

  private openSparse(price: number): number {
    if (this.freeLevel === 0) {
      const first = this.newBlock() << BLOCK_LEVEL_BITS;
      for (let index = BLOCK_MASK; index >= 0; index--) this.giveLevel(first | (index << LEVEL_BITS));
    }
    const level = this.freeLevel;
    this.freeLevel = this.words[level] as number;
    this.words[level] = 0;
    this.sparse ??= new SparseLevels();
    this.sparse.add(price, level);
    return level;
  }

  private closeSparse(level: number, price: number): void {
    this.sparse?.remove(price);
    this.giveLevel(level);
  }

  private giveLevel(level: number): void {
    this.words[level] = this.freeLevel;
    this.freeLevel = level;
  }

  private hasRoomForBlock(): boolean {
    if (this.pagedBlocks < this.allowance) return true;
    if (this.untilReclaim-- > 0) return false;
    const { capacity } = this.freeBlocks;
    for (let block = 1; block < capacity; block++) {
      const at = this.bitsOf[block] as number;
      if (at !== 0 && this.pages[at] === 0) this.closeBlock(block);
    }
    this.untilReclaim = 0;
    // Double the allowance if less than three quarters of it are free, because reclaiming empty blocks again soon would
    // cost more than the extra memory.
    if (4 * this.pagedBlocks > this.allowance) {
      if (this.charge((this.allowance + 1) * BLOCK_BYTES)) this.allowance = 2 * this.allowance + 1;
      else this.untilReclaim = capacity;
    }
    return this.pagedBlocks < this.allowance;
  }

  /** Returns whether the directory has a chunk for `price`, after allocating it if the budget allows. */
  private openChunk(price: number): boolean {
    const index = price >>> (PAGE_BITS + CHUNK_BITS);
    if (this.chunkOf[index] !== 0) return true;
    if (this.chunks > 1 && !this.charge(CHUNK_BYTES)) return false;
    if (this.chunks << CHUNK_BITS >= this.directory.length) this.directory = doubleCapacity(this.directory);
    this.chunkOf[index] = this.chunks++;
    return true;
  }

  private charge(bytes: number): boolean {
    if (this.budget?.take(bytes) === false) return false;
    this.chargedBytes += bytes;
    return true;
  }

  /** Allocates the block of `price`, and its page if necessary. Returns the level of `price`. */
  private openBlock(price: number): number {
    const number = price >>> PAGE_BITS;
    const block = this.newBlock();
    this.pagedBlocks++;
    let page = this.pageAt(number);
    if (page === 0) page = this.openPage(number);
    const word = (price & PAGE_MASK) >>> BLOCK_BITS;
    this.pages[(page << PAGE_STRIDE_BITS) + BLOCKS + word] = block;
    this.bitsOf[block] = (page << PAGE_STRIDE_BITS) + word;
    return (block << BLOCK_LEVEL_BITS) | ((price & BLOCK_MASK) << LEVEL_BITS);
  }

  private newBlock(): number {
    if (this.freeBlocks.isEmpty) {
      this.words = doubleCapacity(this.words);
      this.volumes = new Float64Array(this.words.buffer);
      this.bitsOf = doubleCapacity(this.bitsOf);
      this.freeBlocks.grow();
    }
    return this.freeBlocks.take();
  }

  private closeBlock(block: number): void {
    const at = this.bitsOf[block] as number;
    this.pages[(at & ~BLOCK_MASK) + BLOCKS + (at & (BLOCKS_PER_PAGE - 1))] = 0;
    this.bitsOf[block] = 0;
    this.pagedBlocks--;
    this.freeBlocks.give(block);
  }

  private openPage(number: number): number {
    if (this.freePages.isEmpty) this.gatherPages();
    const chunk = this.chunkOf[number >>> CHUNK_BITS] as number;
    const page = this.freePages.take();
    this.directory[(chunk << CHUNK_BITS) | (number & CHUNK_MASK)] = page;
    this.pages[(page << PAGE_STRIDE_BITS) + NUMBER] = number;
    return page;
  }

  private gatherPages(): void {
    const { capacity } = this.freePages;
    for (let page = 1; page < capacity; page++) {
      const base = page << PAGE_STRIDE_BITS;
      if (this.pages[base + SUMMARY] === 0) this.closePage(base);
    }
    if (4 * this.freePages.count < 3 * capacity && capacity < 2 * this.allowance) {
      this.pages = doubleCapacity(this.pages);
      this.freePages.grow();
    }
  }

  private closePage(base: number): void {
    for (let word = 0; word < BLOCKS_PER_PAGE; word++) {
      const block = this.pages[base + BLOCKS + word] as number;
      if (block !== 0) this.closeBlock(block);
    }
    const number = this.pages[base + NUMBER] as number;
    const chunk = this.chunkOf[number >>> CHUNK_BITS] as number;
    this.directory[(chunk << CHUNK_BITS) | (number & CHUNK_MASK)] = 0;
    this.freePages.give(base >>> PAGE_STRIDE_BITS);
  }
}

/** A LIFO stack of the unused numbers in 1 … capacity − 1. */
class FreeList {
  capacity: number;
  count = 0;
  private numbers: Int32Array;

  constructor(capacity: number) {
    this.capacity = capacity;
    this.numbers = new Int32Array(capacity);
    for (let number = capacity - 1; number > 0; number--) this.give(number);
  }

  get isEmpty(): boolean {
    return this.count === 0;
  }

  take(): number {
    return this.numbers[--this.count] as number;
  }

  give(number: number): void {
    this.numbers[this.count++] = number;
  }

  /** Doubles the capacity. */
  grow(): void {
    this.numbers = doubleCapacity(this.numbers);
    for (let number = 2 * this.capacity - 1; number >= this.capacity; number--) this.give(number);
    this.capacity *= 2;
  }
}
