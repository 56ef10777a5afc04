import { MAX_QUANTITY } from '../matching/book.ts';
import { MAX_PRICE } from '../matching/ladder.ts';
import { REJECTIONS, type Rejection } from '../rejections.ts';
import { clearResult, type EntryResult } from './entry-result.ts';
import type { OrderEntry } from './order-entry.ts';
import { createPlacement, fillFromRecord, type Placement, termsRejection } from './placement.ts';
import { NO_ORDER, RESULT_BYTES, RecordKind } from './record.ts';
import type { OrderRegistry } from './storage/order-registry.ts';
import { FILLED, PRICE, QUANTITY } from './storage/order-table.ts';
import { isPostOnlyStop } from './terms.ts';

const TWO_32 = 2 ** 32;
const MAX_TIME_MS = 8.64e15;
/** Maps rejection names to numbers. In V8, a Map lookup is faster than a property access with a varying key. */
const NUMBERS = new Map(REJECTIONS.map((name, number) => [name, number]));

/** Applies command records (record.ts) to the exchange, without allocating per order. */
export class RecordEntry {
  private readonly orders: OrderRegistry;
  private readonly entry: OrderEntry;
  private readonly result: EntryResult;
  private readonly placement: Placement = createPlacement();

  constructor(orders: OrderRegistry, entry: OrderEntry, result: EntryResult) {
    this.orders = orders;
    this.entry = entry;
    this.result = result;
  }

  /**
   * Applies the record at offset `at` as command `sequence`, writes the result at `resultAt`, and returns the
   * rejection, if any. `hint` is the likely slot of the record's order, or 0.
   */
  apply(
    records: DataView,
    at: number,
    sequence: number,
    results: DataView | undefined,
    resultAt: number,
    hint: number,
  ): Rejection | undefined {
    clearResult(this.result);
    const result = this.play(records, at, sequence, hint);
    if (results !== undefined) this.write(results, resultAt, result);
    this.orders.forget(this.entry.limits.closedOrdersKept);
    return result.rejection;
  }

  private play(records: DataView, at: number, sequence: number, hint: number): EntryResult {
    const account = this.orders.accounts.ofNumber(records.getUint32(at + 4, true));
    if (account === 0) return this.rejected('unknownAccount');
    const timeMs = records.getFloat64(at + 32, true);
    const price = records.getUint32(at + 16, true);
    const quantity = records.getUint32(at + 20, true);
    const isInRange = timeMs >= 0 && timeMs <= MAX_TIME_MS && price <= MAX_PRICE && quantity <= MAX_QUANTITY;
    if (!isInRange) return this.rejected('invalidRecord');
    const { entry } = this;
    switch (records.getUint8(at)) {
      case RecordKind.place:
        return this.place(records, at, sequence, account, timeMs);
      case RecordKind.cancel:
        return entry.cancel(this.byOrderId(records, at, account), timeMs);
      case RecordKind.cancelByClientId:
        return entry.cancel(this.byClientId(records, at, account, hint), timeMs);
      case RecordKind.replace:
        return entry.replace(this.byOrderId(records, at, account), price, quantity, timeMs);
      case RecordKind.replaceByClientId:
        return entry.replace(this.byClientId(records, at, account, hint), price, quantity, timeMs);
      default:
        return this.rejected('invalidRecord');
    }
  }

  private place(records: DataView, at: number, sequence: number, account: number, timeMs: number): EntryResult {
    const { placement } = this;
    fillFromRecord(placement, records, at);
    placement.account = account;
    placement.timeMs = timeMs;
    return termsRejection(placement) === undefined && !isPostOnlyStop(placement.terms, placement.stopPrice)
      ? this.entry.place(sequence, placement)
      : this.rejected('invalidRecord');
  }

  private rejected(rejection: Rejection): EntryResult {
    this.result.rejection = rejection;
    return this.result;
  }

  private byOrderId(records: DataView, at: number, account: number): number {
    const high = records.getUint32(at + 12, true);
    return high < 2 ** 21 ? this.orders.findOwn(account, high * TWO_32 + records.getUint32(at + 8, true)) : 0;
  }

  private byClientId(records: DataView, at: number, account: number, hint: number): number {
    const low = records.getInt32(at + 8, true);
    const high = records.getInt32(at + 12, true);
    return this.orders.clientIds.findNumber(account, low, high, hint);
  }

  private write(results: DataView, at: number, result: EntryResult): void {
    const { rejection, slot, repeated, trades, lastPrice } = result;
    const { table } = this.orders;
    const { words } = table;
    const number = rejection === undefined ? 0 : (NUMBERS.get(rejection) ?? 0);
    if (slot === 0) {
      results.setUint32(at, NO_ORDER | (number << 8), true);
      for (let field = 4; field < RESULT_BYTES; field += 4) results.setUint32(at + field, 0, true);
      return;
    }
    const id = this.orders.idOf(slot);
    results.setUint32(
      at,
      table.statusOf(slot) | (number << 8) | (table.reasonOf(slot) << 16) | (repeated ? 1 << 24 : 0),
      true,
    );
    results.setUint32(at + 4, trades, true);
    // `setUint32` stores the low 32 bits of the ID, however large it is.
    results.setUint32(at + 8, id, true);
    results.setUint32(at + 12, Math.floor(id / TWO_32), true);
    results.setUint32(at + 16, words[slot + PRICE] as number, true);
    results.setUint32(at + 20, words[slot + QUANTITY] as number, true);
    results.setUint32(at + 24, words[slot + FILLED] as number, true);
    results.setUint32(at + 28, lastPrice, true);
  }
}
