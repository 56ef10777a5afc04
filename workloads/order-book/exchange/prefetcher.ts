import type { Market } from './market.ts';
import type { OrderRegistry } from './order-registry.ts';
import { STATE } from './order-table.ts';
import { RECORD_BYTES, RecordKind } from './record.ts';

/** Records that are looked at together. */
export const BLOCK = 128;

/**
 * Touches the memory that a block of records will need, before the first of them is applied. With a hundred thousand orders, index
 * entry, order and its record in the book are each a miss in the cache, and one waits for the other: most of the time of an order.
 * Here the misses of a block have nothing to do with each other, so the processor waits for many of them at once: one kind of memory
 * after the other, each with what the one before it brought. A processor looks only some hundred instructions ahead, so a loop either
 * computes or touches. It decides nothing and changes nothing.
 */
export class Prefetcher {
  /** What was read ends here, or the compiler would leave the reads out. */
  sink = 0;
  /** Slots that the orders of the records are likely to have; 0 for none. Who uses one has to compare the order. */
  readonly slots = new Int32Array(BLOCK);
  /** Of client order ids. */
  private readonly keys = new Int32Array(BLOCK);
  /** Closed orders that were touched, counted like `OrderRegistry.forgotten`. */
  private closed = 0;
  private readonly orders: OrderRegistry;
  private readonly markets: readonly Market[];

  constructor(orders: OrderRegistry, markets: readonly Market[]) {
    this.orders = orders;
    this.markets = markets;
  }

  /** `count` records at `from`, at most BLOCK; `kept`: closed orders that are remembered. */
  load(records: DataView, from: number, count: number, kept: number): void {
    const { orders } = this;
    if (orders.closedCount + count > kept && this.closed < orders.forgotten + count) this.loadClosed();
    this.findKeys(records, from, count);
    this.touchKeys(count);
    this.findSlots(records, from, count);
    this.touchOrders(count);
    this.touchBooks(count);
  }

  /** The closed orders that are forgotten next, and where their ids stand. */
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
