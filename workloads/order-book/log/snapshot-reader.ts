import { ByteReader } from '../exchange/bytes.ts';
import { type ExtraTerms, NO_EXTRA, readExtraTerms, readExtraWithLifetime, readRisk } from '../exchange/command.ts';
import { Exchange } from '../exchange/exchange.ts';
import { holdPrice } from '../exchange/ledger/order-funds.ts';
import type { Market } from '../exchange/market.ts';
import { createPlacement, fillExtra } from '../exchange/placement.ts';
import { parseClientId } from '../exchange/storage/client-ids.ts';
import {
  ACCOUNT,
  CREATED,
  FILLED,
  HAS_EXTRA,
  OPEN,
  PRICE,
  QUANTITY,
  STATE,
  type StatusNumber,
  TERMS_MASK,
  UPDATED,
} from '../exchange/storage/order-table.ts';
import { ENGINE_FLAGS, MARKET_BIT, SIDE_BIT } from '../exchange/terms.ts';
import { laterVersion } from '../later-version.ts';
import { BUY, CALL, CONTINUOUS, HALTED, marketPrice, SELL, type Side } from '../matching/book.ts';
import { readAccountSection, restoreHolds } from './snapshot-accounts.ts';
import { readContinuitySection } from './snapshot-continuity.ts';
import { ClientIdKind, FORMAT, UNKNOWN_TRADED } from './snapshot-format.ts';
import { readList } from './snapshot-lists.ts';

/** The number of resting orders that are restored in one block. */
const BLOCK = 64;
/** The minimum size of an encoded order, in bytes. */
const ORDER_BYTES = 53;

/** The parts of a snapshot that were added while its format number stayed at 3. */
interface Layout {
  /**
   * Whether the snapshot lists accounts before markets, with orders referring to accounts by index. Otherwise, accounts
   * follow the markets and orders refer to them by name.
   */
  readonly accountsFirst: boolean;
  readonly hasRisk: boolean;
}

/** The layouts that a format 3 snapshot can have, newest first. */
const LAYOUTS_OF_FORMAT_3: readonly Layout[] = [
  { accountsFirst: true, hasRisk: true },
  { accountsFirst: true, hasRisk: false },
  { accountsFirst: false, hasRisk: false },
];

/** Decodes the output of `encodeExchange`. Throws SLUICE_LATER_VERSION if this version does not support the format. */
export function decodeExchange(bytes: Uint8Array): Exchange {
  const reader = new ByteReader(bytes);
  const format = reader.u8();
  if (format === 0 || format > FORMAT) throw laterVersion(`a snapshot of format ${format}`);
  if (format === 3) return decodeFormat3(bytes.subarray(1));
  return new SnapshotReader(reader, format, { accountsFirst: format > 3, hasRisk: format > 3 }).read();
}

/**
 * A format 3 snapshot does not identify its layout, so each layout is tried. A wrong layout misreads other fields as
 * counts, and therefore reads past the end or stops short of it. Only a layout that consumes the snapshot exactly is
 * accepted.
 */
function decodeFormat3(content: Uint8Array): Exchange {
  const failures: unknown[] = [];
  for (const layout of LAYOUTS_OF_FORMAT_3) {
    const reader = new ByteReader(content);
    try {
      const exchange = new SnapshotReader(reader, 3, layout).read();
      if (reader.left === 0) return exchange;
    } catch (error) {
      failures.push(error);
    }
  }
  throw new AggregateError(failures, 'The snapshot of format 3 matches none of the layouts of that format.');
}

class SnapshotReader {
  private readonly reader: ByteReader;
  private readonly format: number;
  private readonly layout: Layout;
  private readonly exchange = new Exchange();
  /** Indexes of the accounts in their order of appearance. */
  private readonly accounts: number[] = [];
  private readonly placement = createPlacement();
  /** For formats before 5, the total quantity and value of the snapshot's trades, keyed by order ID. */
  private readonly tradedBefore = new Map<number, { readonly lots: number; readonly value: bigint }>();
  /** The slot, status and reason of each order in the snapshot, as parallel arrays. They are empty before format 4. */
  private slots = new Int32Array(0);
  private statuses = new Uint8Array(0);
  private reasons = new Uint8Array(0);
  /** The slots of the current block of resting orders, and their displayed quantities in lots. */
  private readonly block = new Int32Array(BLOCK);
  private readonly shown = new Int32Array(BLOCK);
  private sink = 0;

  constructor(reader: ByteReader, format: number, layout: Layout) {
    this.reader = reader;
    this.format = format;
    this.layout = layout;
  }

  read(): Exchange {
    const { reader, format, layout, exchange } = this;
    // Reserve capacity up front, to avoid copying the tables each time they double.
    if (format < 4) exchange.orders.reserve(Math.ceil(reader.left / ORDER_BYTES));
    exchange.sequence = reader.u53();
    exchange.irreversibleThrough = exchange.sequence;
    exchange.epoch = reader.u53();
    exchange.limits = { maxOrdersPerAccount: reader.u32(), closedOrdersKept: reader.u32() };
    if (layout.accountsFirst) this.readAccounts();
    const markets = Array.from({ length: reader.u16() }, () => {
      const config = { name: reader.text(), tickSize: reader.text(), lotSize: reader.text() };
      const market = exchange.addMarket(config);
      this.readTrades(market);
      return market;
    });
    if (layout.hasRisk) this.readRisk();
    if (format > 3) this.readOrders(markets);
    if (format > 6) readAccountSection(reader, exchange, format);
    for (const market of markets) {
      if (format === 1) this.readFirstFormat(market);
      else this.readMarket(market);
    }
    if (format > 1 && !layout.accountsFirst) {
      this.each(() => exchange.blocked.add(reader.text()));
      if (format === 3) this.each(() => exchange.orders.accounts.assignNumber(reader.text()));
    }
    this.each(() => (format > 3 ? this.close(reader.u32()) : this.readOrder(reader.u16())));
    if (format > 8) readContinuitySection(reader, exchange);
    else for (const { tradeSequence } of markets) exchange.tradeNumber += tradeSequence;
    if (format > 5 && !reader.done) exchange.lastRestore = { sequence: reader.u53(), toSequence: reader.u53() };
    if (format > 5 && !reader.done) exchange.skippedTrades = { after: reader.u53(), through: reader.u53() };
    restoreHolds(exchange, this.slots);
    return exchange;
  }

  private readRisk(): void {
    const { reader } = this;
    const { risk } = this.exchange;
    this.each(() => risk.set(reader.text(), reader.u16(), readRisk(reader)));
    this.each(() => risk.setMaxOrders(reader.text(), reader.u32()));
  }

  private readAccounts(): void {
    const { reader, exchange } = this;
    const { accounts } = exchange.orders;
    this.each(() => {
      const name = reader.text();
      accounts.assignNumber(name);
      this.accounts.push(accounts.find(name));
    });
    this.each(() => exchange.blocked.add(reader.text()));
  }

  private readTrades(market: Market): void {
    const { reader } = this;
    const last = reader.u53();
    const count = reader.u16();
    market.tradeSequence = last - count;
    for (let index = 0; index < count; index++) {
      const [price, lots, maker, taker] = [reader.u32(), reader.u32(), reader.u53(), reader.u53()] as const;
      market.addTrade(price, lots, maker, taker, reader.u8(), reader.u53());
      if (this.format > 4) continue;
      for (const id of [maker, taker]) {
        const before = this.tradedBefore.get(id) ?? { lots: 0, value: 0n };
        this.tradedBefore.set(id, { lots: before.lots + lots, value: before.value + BigInt(price) * BigInt(lots) });
      }
    }
  }

  private readMarket(market: Market): void {
    const { reader } = this;
    const { book, number } = market;
    const { table } = this.exchange.orders;
    const phase = reader.u8();
    book.restorePhase(phase === CALL || phase === HALTED ? phase : CONTINUOUS);
    book.setBand(reader.u32(), reader.u32());
    book.lastPrice = reader.u32();
    for (const side of [BUY, SELL] as const) this.readSide(market, side);
    this.each(() => {
      const slot = this.order(number);
      const { terms, side, price, open, account, extra } = this.entryOf(slot);
      const flags = ENGINE_FLAGS[terms] as number;
      const { stopPrice: stop, displayQuantity: peak } = extra;
      const worst = side === BUY && market.settlement !== undefined ? holdPrice(0, stop) : marketPrice(side);
      const limit = (terms & MARKET_BIT) === 0 ? price : worst;
      book.restoreStop({ id: slot, side, price: limit, quantity: open, flags, owner: account, stop, peak, partner: 0 });
    });
    this.each(() => {
      const slot = this.order(number);
      const { side, price, open: quantity, account: owner, extra } = this.entryOf(slot);
      const peak = extra.displayQuantity;
      book.restoreCalled({ id: slot, side, price, quantity, flags: 0, owner, stop: 0, peak, partner: 0 });
    });
    this.each(() => book.link(table.find(reader.u53()), table.find(reader.u53())));
  }

  private readSide(market: Market, side: Side): void {
    const { reader, block, shown } = this;
    const { book, number } = market;
    for (let left = reader.u32(); left > 0; left -= BLOCK) {
      const count = Math.min(left, BLOCK);
      for (let index = 0; index < count; index++) {
        block[index] = this.order(number);
        shown[index] = reader.u32();
      }
      // Orders sorted by price are scattered in memory. Touch the whole block first so that the cache misses overlap
      // (see Prefetcher).
      for (let index = 0; index < count; index++) this.sink = (this.sink + book.touch(block[index] as number)) | 0;
      for (let index = 0; index < count; index++) {
        const slot = block[index] as number;
        const { price, open, account, extra } = this.entryOf(slot);
        const part = shown[index] as number;
        book.restore(slot, side, price, part, account, open - part, extra.displayQuantity);
      }
    }
  }

  /**
   * Reads a format 1 market, which has only resting limit orders. The last price is not stored, so it is taken from the
   * last trade.
   */
  private readFirstFormat(market: Market): void {
    const { book, number } = market;
    book.lastPrice = market.latestTrades(1)[0]?.price ?? 0;
    for (const side of [BUY, SELL] as const) {
      this.each(() => {
        const slot = this.readOrder(number);
        const { price, open, account } = this.entryOf(slot);
        book.restore(slot, side, price, open, account);
      });
    }
  }

  private entryOf(slot: number) {
    const { orders } = this.exchange;
    const { words } = orders.table;
    const state = words[slot + STATE] as number;
    return {
      terms: state & TERMS_MASK,
      side: (state & SIDE_BIT) === 0 ? BUY : SELL,
      price: words[slot + PRICE] as number,
      open: (words[slot + QUANTITY] as number) - (words[slot + FILLED] as number),
      account: words[slot + ACCOUNT] as number,
      extra: (state & HAS_EXTRA) === 0 ? NO_EXTRA : orders.extraOf(slot),
    } as const;
  }

  /**
   * Reads all orders in ascending ID order and registers them as open. `close` closes the closed ones later, because
   * that must happen in the order in which they were originally closed.
   */
  private readOrders(markets: readonly Market[]): void {
    const count = this.reader.u32();
    // The commands after the snapshot may add orders.
    this.exchange.orders.reserve(Math.ceil(1.25 * count));
    this.slots = new Int32Array(count);
    this.statuses = new Uint8Array(count);
    this.reasons = new Uint8Array(count);
    for (let place = 0; place < count; place++) {
      const id = this.reader.u53();
      const market = this.reader.u16();
      const slot = this.remember(id, market);
      this.slots[place] = slot;
      this.statuses[place] = this.reader.u8();
      this.reasons[place] = this.reader.u8();
      this.readTimes(slot);
      if (this.statuses[place] === OPEN) markets[market]?.book.enrol(slot);
    }
  }

  private close(place: number): void {
    const status = this.statuses[place] as StatusNumber;
    if (status === OPEN) throw new Error(`the snapshot lists the open order at index ${place} as closed`);
    this.exchange.orders.close(this.slots[place] as number, status, this.reasons[place] as number);
  }

  /** Reads the next order in the book of market number `market`, and returns its slot. */
  private order(market: number): number {
    return this.format > 3 ? (this.slots[this.reader.u32()] as number) : this.readOrder(market);
  }

  /** Reads and registers an open or closed order of market number `market`, in formats before 4. Returns its slot. */
  private readOrder(market: number): number {
    const { reader } = this;
    const slot = this.remember(reader.u53(), market);
    const status = reader.u8() as StatusNumber;
    const reason = reader.u8();
    this.readTimes(slot);
    if (status !== OPEN) this.exchange.orders.close(slot, status, reason);
    return slot;
  }

  /** Reads an order's terms and filled quantity, and registers it as an open order. Returns its slot. */
  private remember(id: number, market: number): number {
    const { reader, placement } = this;
    const { orders } = this.exchange;
    placement.market = market;
    if (this.layout.accountsFirst) this.readNames();
    else this.readOldNames();
    placement.terms = reader.u8();
    placement.price = reader.u32();
    placement.quantity = reader.u32();
    fillExtra(placement, this.readExtraTerms());
    const placedPrice = reader.u32();
    const placedQuantity = reader.u32();
    const slot = orders.add(id, placement);
    const { price, quantity } = placement;
    if (placedPrice !== price || placedQuantity !== quantity) orders.table.setPlaced(slot, placedPrice, placedQuantity);
    orders.table.words[slot + FILLED] = reader.u32();
    orders.countPortions(slot);
    this.readTraded(slot, id);
    return slot;
  }

  private readTimes(slot: number): void {
    const { doubles } = this.exchange.orders.table;
    doubles[(slot + CREATED) >> 1] = this.reader.u53();
    doubles[(slot + UPDATED) >> 1] = this.reader.u53();
  }

  private readTraded(slot: number, id: number): void {
    const { table } = this.exchange.orders;
    const filled = table.words[slot + FILLED] as number;
    if (filled === 0) return;
    if (this.format > 4) {
      const value = this.reader.u64();
      table.setTraded(slot, value === UNKNOWN_TRADED ? undefined : value);
      return;
    }
    // The snapshot holds the symbol's latest trades, which usually include all trades of this order.
    const { lots, value } = this.tradedBefore.get(id) ?? { lots: 0, value: 0n };
    table.setTraded(slot, lots === filled ? value : undefined);
  }

  private readExtraTerms(): ExtraTerms | undefined {
    if (this.format === 1 || this.reader.u8() === 0) return undefined;
    return this.format > 4 ? readExtraWithLifetime(this.reader) : readExtraTerms(this.reader);
  }

  private readNames(): void {
    const { reader, placement, accounts } = this;
    const place = reader.u32();
    if (place === accounts.length) accounts.push(this.exchange.orders.accounts.add(reader.text()));
    placement.account = accounts[place] as number;
    const { clientId } = placement;
    const kind = reader.u8();
    clientId.text = kind === ClientIdKind.text ? reader.text() : '';
    clientId.low = kind === ClientIdKind.number ? reader.u32() | 0 : 0;
    clientId.high = kind === ClientIdKind.number ? reader.u32() | 0 : 0;
  }

  private readOldNames(): void {
    const { reader, placement } = this;
    placement.account = this.exchange.orders.accounts.add(reader.text());
    parseClientId(reader.text(), placement.clientId);
  }

  private each(read: () => void): void {
    readList(this.reader, read);
  }
}
