import type { Market } from '../market.ts';
import { RECORD_BYTES, RecordKind } from '../record.ts';
import type { OrderRegistry } from './order-registry.ts';
import { STATE } from './order-table.ts';

/** The number of command records that are prefetched together. */
export const BLOCK = 128;

/**
 * Loads the memory that a block of command records will need into the CPU cache, before the first is applied. With
 * 100,000 orders, the index entry, the order and its record in the book are three dependent cache misses, which
 * dominate the cost of an order. Misses for different records are independent, so the CPU can overlap them: each pass
 * loads one kind of memory, using the results of the previous pass. A CPU looks only a few hundred instructions ahead,
 * so each loop either computes addresses or loads memory. Prefetching affects neither outcomes nor state.
 */
export class Prefetcher {
  /** Accumulates the loaded values, so that the compiler does not eliminate the reads. */
  sink = 0;
  /** The likely slot of each record's order, or 0 for none. These are only hints, so callers must verify the order. */
  readonly slots = new Int32Array(BLOCK);
  /** The hash keys of the client order IDs. */
  private readonly keys = new Int32Array(BLOCK);
  /**
   * The position in the eviction order up to which closed orders have been prefetched. Like `OrderRegistry.forgotten`,
   * it counts from the start of the process.
   */
  private closed = 0;
  private readonly orders: OrderRegistry;
  private readonly markets: readonly Market[];

  constructor(orders: OrderRegistry, markets: readonly Market[]) {
    this.orders = orders;
    this.markets = markets;
  }

  /**
   * Prefetches for `count` records (at most BLOCK) at offset `from`. `kept` is the number of closed orders to retain.
   */
  load(records: DataView, from: number, count: number, kept: number): void {
    const { orders } = this;
    if (orders.closedCount + count > kept && this.closed < orders.forgotten + count) this.loadClosed();
    this.findKeys(records, from, count);
    this.touchKeys(count);
    this.findSlots(records, from, count);
    this.touchOrders(count);
    this.touchBooks(count);
  }

  /** Prefetches the closed orders that will be evicted next, and their index entries. */
  private loadClosed(): void {
    const { orders, slots, keys } = this;
    const { table, clientIds } = orders;
    const first = Math.max(0, this.closed - orders.forgotten);
    const count = Math.min(BLOCK, orders.closedCount - first);
    this.closed = orders.forgotten + first + count;
    for (let index = 0; index < count; index++) slots[index] = orders.closedAt(first + index);
    this.touchOrders(count);
    for (let index = 0; index < count; index++) keys[index] = clientIds.keyOf(slots[index] as number);
    this.touchKeys(count);
    let read = 0;
    for (let index = 0; index < count; index++) read ^= table.likelySlot(table.idOf(slots[index] as number));
    this.sink ^= read;
  }

  private findKeys(records: DataView, from: number, count: number): void {
    const { keys } = this;
    const { accounts, clientIds } = this.orders;
    for (let index = 0, at = from; index < count; index++, at += RECORD_BYTES) {
      const account = accounts.ofNumber(records.getUint32(at + 4, true));
      keys[index] = clientIds.key(account, records.getInt32(at + 8, true), records.getInt32(at + 12, true));
    }
  }

  private findSlots(records: DataView, from: number, count: number): void {
    const { slots, keys } = this;
    const { table, clientIds } = this.orders;
    for (let index = 0, at = from; index < count; index++, at += RECORD_BYTES) {
      const kind = records.getUint8(at);
      const isByOrderId = kind === RecordKind.cancel || kind === RecordKind.replace;
      if (kind === RecordKind.place) slots[index] = 0;
      else if (isByOrderId) slots[index] = table.likelySlot(records.getInt32(at + 8, true));
      else slots[index] = clientIds.numbers.first(keys[index] as number);
    }
  }

  private touchKeys(count: number): void {
    const { keys } = this;
    const { numbers } = this.orders.clientIds;
    let read = 0;
    for (let index = 0; index < count; index++)
      read ^= numbers.table[2 * numbers.home(keys[index] as number)] as number;
    this.sink ^= read;
  }

  private touchOrders(count: number): void {
    const { slots } = this;
    const { words } = this.orders.table;
    let read = 0;
    for (let index = 0; index < count; index++) read ^= words[(slots[index] as number) + STATE] as number;
    this.sink ^= read;
  }

  private touchBooks(count: number): void {
    const { slots, markets } = this;
    const { table } = this.orders;
    let read = 0;
    for (let index = 0; index < count; index++) {
      const slot = slots[index] as number;
      if (slot !== 0) read ^= markets[table.marketOf(slot)]?.book.touch(slot) ?? 0;
    }
    this.sink ^= read;
  }
}
