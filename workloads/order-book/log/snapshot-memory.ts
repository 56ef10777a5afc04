import type { Exchange } from '../exchange/exchange.ts';
import { BALANCE_BYTES } from '../exchange/ledger/balances.ts';
import { ENTRY_BYTES } from '../exchange/ledger/transfer-ids.ts';
import type { CopyArray } from '../matching/copy-array.ts';
import type { Steps } from './steps.ts';

/** The size of the records that every order has, and of the further record of an open order. */
const [RECORD_BYTES, OPEN_RECORD_BYTES] = [80, 32];
const TEXT_ID_BYTES = 65;
/** Upper estimates of the rest: rarely used terms, the sort, and the encoded snapshot. */
const BASE_BYTES = 48 << 20;
const MORE_BYTES_PER_ORDER = 210;
const MORE_BYTES_PER_MARKET = 200 << 10;
/** For an account with balances, a remembered transfer or an API key. */
const MORE_BYTES_PER_ACCOUNT_ENTRY = 300;
const TOUCHED_BYTES_PER_STEP = 256 << 10;
const PAGE_BYTES = 4_096;

export interface Memory {
  /** The container's memory limit, or 0 if it has none. */
  readonly limitBytes: number;
  readonly usedBytes: number;
}

export const processMemory = (): Memory => ({
  limitBytes: process.constrainedMemory(),
  usedBytes: process.memoryUsage.rss(),
});

/** Estimates the size of the large arrays in an image of the state. */
export function imageBytes({ orders }: Exchange): number {
  const records = orders.table.footprint * RECORD_BYTES + orders.open * OPEN_RECORD_BYTES;
  return records + orders.clientIds.textCapacity * TEXT_ID_BYTES + orders.evictedIds.bytes;
}

/**
 * Whether a snapshot can be encoded from an image of the state within the memory limit. If not, it must be encoded
 * from the live state, which pauses the order book.
 */
export function hasRoomForImage(exchange: Exchange, { limitBytes, usedBytes }: Memory): boolean {
  const { orders, markets, ledger, keys } = exchange;
  const neededBytes =
    BASE_BYTES +
    imageBytes(exchange) +
    orders.table.footprint * MORE_BYTES_PER_ORDER +
    orders.clientIds.textCapacity * TEXT_ID_BYTES +
    orders.evictedIds.bytes +
    markets.size * MORE_BYTES_PER_MARKET +
    ledger.balances.keys.length * BALANCE_BYTES +
    (ledger.transfers.ids?.size ?? 0) * ENTRY_BYTES +
    (ledger.funded.size + ledger.transfers.recent.size + keys.byId.size) * MORE_BYTES_PER_ACCOUNT_ENTRY;
  return limitBytes === 0 || usedBytes + neededBytes <= limitBytes;
}

export const copyToNewMemory: CopyArray = (array) => array.slice() as typeof array;

/**
 * Keeps a large buffer from one snapshot for the next, unless the garbage collector frees it first. Each new buffer
 * costs page faults, and makes V8 pause for a full collection.
 */
export class SpareBuffer {
  private spare: WeakRef<ArrayBuffer> | undefined;

  /** A new buffer has room for a book that grows. Pages that are never written cost no memory. */
  take(bytes: number): ArrayBuffer {
    const spare = this.spare?.deref();
    this.spare = undefined;
    return spare !== undefined && spare.byteLength >= bytes ? spare : new ArrayBuffer(3 * bytes);
  }

  /** Nothing may read or write `buffer` afterward. */
  keep(buffer: ArrayBuffer): void {
    this.spare = new WeakRef(buffer);
  }
}

/**
 * Returns a function that copies arrays into the first `bytes` bytes of `buffer`. The steps touch every page, because
 * page faults would otherwise take four fifths of the time of the copy, during which the order book pauses.
 */
export function* prepareCopies(bytes: number, buffer = new ArrayBuffer(bytes)): Steps<CopyArray> {
  const content = new Uint8Array(buffer);
  for (let from = 0; from < bytes; from += TOUCHED_BYTES_PER_STEP) {
    const end = Math.min(bytes, from + TOUCHED_BYTES_PER_STEP);
    for (let page = from; page < end; page += PAGE_BYTES) content[page] = 1;
    yield;
  }
  let used = 0;
  return (array) => {
    if (used + array.byteLength > buffer.byteLength) return copyToNewMemory(array);
    const Type = array.constructor as new (buffer: ArrayBuffer, offset: number, length: number) => typeof array;
    const copy = new Type(buffer, used, array.length);
    copy.set(array);
    used += Math.ceil(array.byteLength / 8) * 8;
    return copy;
  };
}
