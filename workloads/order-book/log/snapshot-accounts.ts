import { readKey, writeKey } from '../exchange/api-keys.ts';
import type { ByteReader, ByteWriter } from '../exchange/bytes.ts';
import type { Exchange } from '../exchange/exchange.ts';
import type { OrdersImage } from '../exchange/storage/order-registry.ts';
import { OPEN } from '../exchange/storage/order-table.ts';
import type { CopyArray } from '../matching/copy-array.ts';
import { FORMAT_WITH_FIRST_LEDGER, FORMAT_WITHOUT_CONTINUITY } from './snapshot-format.ts';
import { captureLedger, readLedger } from './snapshot-ledger.ts';
import { encodeNow, readList, writeList } from './snapshot-lists.ts';
import { type Steps, visitInSteps } from './steps.ts';

// The section of a snapshot that format 7 added: API keys, balances, fees and the quote quantities of orders.

/** Whether the state has anything that only this section can store. */
export function hasAccountSection({ keys, ledger, orders }: Exchange): boolean {
  return keys.byId.size > 0 || ledger.isOn || orders.quoteQuantities.size > 0;
}

/**
 * Captures the section now, and returns the steps that write it. They take the slots of all orders in ascending order
 * of ID.
 */
export function captureAccountSection(
  exchange: Exchange,
  orders: OrdersImage,
  copy: CopyArray,
  format: number,
): (writer: ByteWriter, slotsById: Int32Array) => Steps {
  const keys = encodeNow((writer) => writeList(writer, exchange.keys.byId.values(), (key) => writeKey(writer, key)));
  const writeLedger = exchange.ledger.isOn ? captureLedger(exchange, copy) : undefined;
  const isImplied = format <= FORMAT_WITHOUT_CONTINUITY;
  const ledgerVersion = exchange.ledger.isUpgraded && !isImplied ? 2 : 1;
  return function* (writer, slotsById) {
    writer.bytes(keys);
    writer.u32(orders.quoteQuantities.size);
    yield* visitInSteps(orders.quoteQuantities.size === 0 ? [] : slotsById, (slot: number) => {
      const value = orders.quoteQuantities.get(slot);
      if (value === undefined) return;
      writer.u53(orders.table.idOf(slot));
      writer.u53(value);
    });
    writer.u8(writeLedger === undefined ? 0 : ledgerVersion);
    if (writeLedger !== undefined) yield* writeLedger(writer);
  };
}

/** Reads the section after the orders have been registered, and before they are put into their books. */
export function readAccountSection(reader: ByteReader, exchange: Exchange, format: number): void {
  const { keys, orders } = exchange;
  readList(reader, () => keys.add(readKey(reader)));
  readList(reader, () => orders.quoteQuantities.set(orders.table.find(reader.u53()), reader.u53()));
  // Before format 9, this byte is 0 or 1, and the format implies the version of the ledger.
  const stored = reader.u8();
  const isUpgraded = format > FORMAT_WITHOUT_CONTINUITY ? stored === 2 : format > FORMAT_WITH_FIRST_LEDGER;
  if (stored > 0) readLedger(reader, exchange, isUpgraded);
}

/** Holds the funds of the open orders. Call it when the books and their links are complete. */
export function restoreHolds(exchange: Exchange, slotsById: Int32Array): void {
  const { orders, funds, ledger } = exchange;
  if (!ledger.isOn) return;
  for (const slot of slotsById) {
    const market = exchange.marketAt(orders.table.marketOf(slot));
    if (market?.settlement === undefined || orders.table.statusOf(slot) !== OPEN) continue;
    const partner = market.book.partnerOf(slot);
    funds.accept(market.settlement, slot, partner !== 0 && orders.idOf(partner) < orders.idOf(slot) ? partner : 0);
  }
}
