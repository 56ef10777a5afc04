import { createHash } from 'node:crypto';
import { ByteWriter } from '../exchange/bytes.ts';
import { writeExtraTerms, writeLifetime, writeRisk } from '../exchange/command.ts';
import type { Exchange } from '../exchange/exchange.ts';
import type { Market } from '../exchange/market.ts';
import type { OrdersImage } from '../exchange/storage/order-registry.ts';
import {
  ACCOUNT,
  CLIENT_HIGH,
  CLIENT_LOW,
  CREATED,
  FILLED,
  HAS_EXTRA,
  HAS_TEXT,
  ORDER_WORDS,
  PRICE,
  QUANTITY,
  STATE,
  slotOfRecord,
  TERMS_MASK,
  UPDATED,
} from '../exchange/storage/order-table.ts';
import type { Trade } from '../exchange/trade.ts';
import { BUY, SELL } from '../matching/book.ts';
import type { BookImage } from '../matching/book-image.ts';
import type { CopyArray } from '../matching/copy-array.ts';
import { captureAccountSection, hasAccountSection } from './snapshot-accounts.ts';
import { captureContinuitySection, hasContinuitySection } from './snapshot-continuity.ts';
import {
  ClientIdKind,
  FORMAT,
  FORMAT_WITH_FIRST_LEDGER,
  FORMAT_WITHOUT_ACCOUNTS,
  FORMAT_WITHOUT_CONTINUITY,
  FORMAT_WITHOUT_RESTORE,
  UNKNOWN_TRADED,
} from './snapshot-format.ts';
import { ledgerBytes } from './snapshot-ledger.ts';
import { encodeNow, writeList, writeLongList } from './snapshot-lists.ts';
import { sortByNumber } from './sort-steps.ts';
import { runAtOnce, type Steps, visitInSteps, visitRanges } from './steps.ts';

export { decodeExchange } from './snapshot-reader.ts';

/**
 * Serializes the entire state canonically: equal states produce equal bytes, regardless of their history. Open orders
 * are listed in price-time order, so restoring them in that order rebuilds every queue.
 */
export function encodeExchange(exchange: Exchange): Uint8Array {
  return runAtOnce(
    captureExchange(exchange, (array) => array),
    exchange.onProgress,
  );
}

/**
 * Captures the state now, and returns the steps that encode it as `encodeExchange` does. If `copy` returns copies, the
 * exchange may apply commands between the steps. Capturing copies typed arrays, and visits no order. `allocate`
 * provides the buffer for the result.
 */
export function captureExchange(
  exchange: Exchange,
  copy: CopyArray,
  allocate = (bytes: number) => new ArrayBuffer(bytes),
): Steps<Uint8Array> {
  return new SnapshotEncoder(exchange, copy, allocate).write();
}

/** SHA-256 over the whole state, in hex: equal on two members exactly when their states are equal. */
export function digest(exchange: Exchange): string {
  return createHash('sha256').update(encodeExchange(exchange)).digest('hex');
}

/** Enough bytes for an order with all terms and the longest client ID, so the buffer rarely grows. Unused pages cost no memory. */
const RESERVED_PER_ORDER = 176;

/** The parts of a symbol's state, which a snapshot stores in two places. */
interface MarketImage {
  readonly head: Uint8Array;
  readonly trades: () => Trade[];
  readonly bookHead: Uint8Array;
  readonly book: BookImage;
}

function marketImage(market: Market, copy: CopyArray): MarketImage {
  const { config, book } = market;
  return {
    head: encodeNow((writer) => {
      for (const text of [config.name, config.tickSize, config.lotSize]) writer.text(text);
      writer.u53(market.tradeSequence);
    }),
    trades: market.tradesImage(copy),
    bookHead: encodeNow((writer) => {
      writer.u8(book.phase);
      for (const price of [book.band.lowest, book.band.highest, book.lastPrice]) writer.u32(price);
    }),
    book: book.image(copy),
  };
}

function formatOf(exchange: Exchange): number {
  if (hasContinuitySection(exchange)) return FORMAT;
  if (exchange.ledger.isUpgraded) return FORMAT_WITHOUT_CONTINUITY;
  if (hasAccountSection(exchange)) return FORMAT_WITH_FIRST_LEDGER;
  return exchange.lastRestore === undefined ? FORMAT_WITHOUT_RESTORE : FORMAT_WITHOUT_ACCOUNTS;
}

function writeHead(writer: ByteWriter, exchange: Exchange): void {
  writer.u8(formatOf(exchange));
  writer.u53(exchange.sequence);
  writer.u53(exchange.epoch);
  writer.u32(exchange.limits.maxOrdersPerAccount);
  writer.u32(exchange.limits.closedOrdersKept);
}

function writeRiskLimits(writer: ByteWriter, { risk }: Exchange): void {
  writeList(writer, risk.entries(), ([account, market, own]) => {
    writer.text(account);
    writer.u16(market);
    writeRisk(writer, own);
  });
  writeList(writer, risk.maxOrdersEntries(), ([account, count]) => {
    writer.text(account);
    writer.u32(count);
  });
}

function writeLastRestore(writer: ByteWriter, { lastRestore, skippedTrades }: Exchange): void {
  if (lastRestore === undefined) return;
  writer.u53(lastRestore.sequence);
  writer.u53(lastRestore.toSequence);
  if (skippedTrades === undefined) return;
  writer.u53(skippedTrades.after);
  writer.u53(skippedTrades.through);
}

/** Only the constructor reads the exchange. */
class SnapshotEncoder {
  private readonly writer: ByteWriter;
  private readonly settings: Readonly<Record<'head' | 'blocked' | 'risk' | 'lastRestore', Uint8Array>>;
  private readonly orders: OrdersImage;
  private readonly markets: readonly MarketImage[];
  private readonly writeAccountSection: ReturnType<typeof captureAccountSection> | undefined;
  private readonly writeContinuitySection: ReturnType<typeof captureContinuitySection> | undefined;
  /**
   * Each account's index in the snapshot plus one, by account index. Numbered accounts come first, then the others in
   * order of appearance.
   */
  private readonly accountPlaces: Int32Array;
  private accountCount = 0;
  /** Each order's index in the snapshot, keyed by its slot divided by ORDER_WORDS. */
  private readonly places: Int32Array;
  /** The number of order references written so far. */
  private named = 0;
  /** The OCO pairs of the symbol that is being written. */
  private readonly linked: { id: number; partner: number }[] = [];

  constructor(exchange: Exchange, copy: CopyArray, allocate: (bytes: number) => ArrayBuffer) {
    const orders = exchange.orders.image(copy);
    this.orders = orders;
    this.markets = Array.from(exchange.markets.values(), (market) => marketImage(market, copy));
    this.settings = {
      head: encodeNow((writer) => writeHead(writer, exchange)),
      blocked: encodeNow((writer) => writeList(writer, [...exchange.blocked].sort(), (name) => writer.text(name))),
      risk: encodeNow((writer) => writeRiskLimits(writer, exchange)),
      lastRestore: encodeNow((writer) => writeLastRestore(writer, exchange)),
    };
    const format = formatOf(exchange);
    if (format > FORMAT_WITHOUT_ACCOUNTS)
      this.writeAccountSection = captureAccountSection(exchange, orders, copy, format);
    if (format > FORMAT_WITHOUT_CONTINUITY) this.writeContinuitySection = captureContinuitySection(exchange, copy);
    const orderBytes = orders.table.count * RESERVED_PER_ORDER + exchange.orders.evictedIds.bytes;
    this.writer = new ByteWriter(allocate((1 << 16) + orderBytes + ledgerBytes(exchange)));
    this.accountPlaces = new Int32Array(orders.accounts.names.length);
    this.places = new Int32Array(Math.ceil(orders.table.words.length / ORDER_WORDS));
  }

  *write(): Steps<Uint8Array> {
    const { writer, settings, orders, markets } = this;
    writer.bytes(settings.head);
    yield* writeLongList(writer, orders.accounts.numbered, (account) => this.introduceAccount(account));
    writer.bytes(settings.blocked);
    writer.u16(markets.length);
    for (const market of markets) yield* this.writeTrades(market);
    writer.bytes(settings.risk);
    const slots = yield* this.slotsById();
    writer.u32(slots.length);
    yield* visitRanges(slots.length, (from, to) => this.writeOrders(slots, from, to));
    if (this.writeAccountSection !== undefined) yield* this.writeAccountSection(writer, slots);
    for (const market of markets) yield* this.writeBook(market);
    writer.u32(orders.closed[0].length + orders.closed[1].length);
    for (const part of orders.closed) yield* visitInSteps(part, (slot) => this.name(slot));
    // Every order must have been referenced exactly once, either in its book or in the list of closed orders.
    if (this.named !== orders.table.count)
      throw new Error(`the snapshot references ${this.named} orders, but the order book has ${orders.table.count}`);
    if (this.writeContinuitySection !== undefined) yield* this.writeContinuitySection(writer);
    writer.bytes(settings.lastRestore);
    return writer.written();
  }

  private *writeTrades({ head, trades }: MarketImage): Steps {
    const { writer } = this;
    const oldestFirst = trades().reverse();
    writer.bytes(head);
    writer.u16(oldestFirst.length);
    yield* visitInSteps(oldestFirst, (trade) => {
      writer.u32(trade.price);
      writer.u32(trade.quantity);
      writer.u53(trade.makerId);
      writer.u53(trade.takerId);
      writer.u8(trade.takerSide);
      writer.u53(trade.timeMs);
    });
  }

  private *slotsById(): Steps<Int32Array> {
    const { table } = this.orders;
    // The sort reads the IDs from a dense array, of which far more fits in the CPU cache than of the records.
    const ids = new Float64Array(table.footprint);
    const records = new Int32Array(table.count);
    let count = 0;
    let maxId = 0;
    yield* visitRanges(ids.length, (from, to) => {
      for (let record = from; record < to; record++) {
        const slot = slotOfRecord(record);
        if (table.words[slot + ACCOUNT] === 0) continue;
        const id = table.idOf(slot);
        ids[record] = id;
        if (id > maxId) maxId = id;
        records[count++] = record;
      }
    });
    const slots = yield* sortByNumber(records, ids, maxId);
    yield* visitRanges(slots.length, (from, to) => {
      for (let at = from; at < to; at++) slots[at] = slotOfRecord(slots[at] as number);
    });
    return slots;
  }

  private writeOrders(slots: Int32Array, from: number, to: number): void {
    for (let place = from; place < to; place++) {
      const slot = slots[place] as number;
      this.places[Math.floor(slot / ORDER_WORDS)] = place;
      this.writeOrder(slot);
    }
  }

  private *writeBook({ bookHead, book }: MarketImage): Steps {
    const { writer } = this;
    writer.bytes(bookHead);
    for (const side of [BUY, SELL] as const) {
      yield* writeLongList(writer, book.resting(side), (slot) => {
        this.nameOpen(book, slot);
        writer.u32(book.shownAt(slot));
      });
    }
    yield* writeLongList(writer, book.stops(), (slot) => this.nameOpen(book, slot));
    yield* writeLongList(writer, book.called(), (slot) => this.nameOpen(book, slot));
    const linked = this.linked.splice(0).sort((a, b) => a.id - b.id);
    yield* writeLongList(writer, linked, ({ id, partner }) => {
      writer.u53(id);
      writer.u53(partner);
    });
  }

  /** Writes a reference to the order at `slot` of `book`, which identifies orders by their slots in the OrderTable. */
  private nameOpen(book: BookImage, slot: number): void {
    this.name(book.idAt(slot));
    const other = book.partnerAt(slot);
    if (other === 0) return;
    const { table } = this.orders;
    const [id, partner] = [table.idOf(book.idAt(slot)), table.idOf(other)];
    // Record each OCO pair only once, under its newer order.
    if (partner < id) this.linked.push({ id, partner });
  }

  private name(slot: number): void {
    this.named++;
    this.writer.u32(this.places[Math.floor(slot / ORDER_WORDS)] as number);
  }

  private writeOrder(slot: number): void {
    const { writer } = this;
    const { table, extras } = this.orders;
    const { words, doubles } = table;
    const state = words[slot + STATE] as number;
    writer.u53(table.idOf(slot));
    writer.u16(table.marketOf(slot));
    this.writeAccount(words[slot + ACCOUNT] as number);
    this.writeClientId(slot, state);
    writer.u8(state & TERMS_MASK);
    writer.u32(words[slot + PRICE] as number);
    writer.u32(words[slot + QUANTITY] as number);
    writer.u8((state & HAS_EXTRA) === 0 ? 0 : 1);
    if ((state & HAS_EXTRA) !== 0) {
      writeExtraTerms(writer, extras.get(slot));
      writeLifetime(writer, extras.get(slot));
    }
    writer.u32(table.placedPrice(slot));
    writer.u32(table.placedQuantity(slot));
    writer.u32(words[slot + FILLED] as number);
    if (words[slot + FILLED] !== 0) writer.u64(table.tradedOf(slot) ?? UNKNOWN_TRADED);
    writer.u8(table.statusOf(slot));
    writer.u8(table.reasonOf(slot));
    writer.u53(doubles[(slot + CREATED) >> 1] as number);
    writer.u53(doubles[(slot + UPDATED) >> 1] as number);
  }

  /** Writes an account's index in the snapshot, followed by its name on its first appearance. */
  private writeAccount(index: number): void {
    const place = this.accountPlaces[index] as number;
    this.writer.u32(place === 0 ? this.accountCount : place - 1);
    if (place === 0) this.introduceAccount(index);
  }

  private introduceAccount(index: number): void {
    this.accountPlaces[index] = ++this.accountCount;
    this.writer.text(this.orders.accounts.names[index] ?? '');
  }

  private writeClientId(slot: number, state: number): void {
    const { writer } = this;
    const { words } = this.orders.table;
    const low = words[slot + CLIENT_LOW] as number;
    const high = words[slot + CLIENT_HIGH] as number;
    if ((state & HAS_TEXT) !== 0) {
      writer.u8(ClientIdKind.text);
      writer.text(this.orders.texts.get(slot));
    } else if ((low | high) !== 0) {
      writer.u8(ClientIdKind.number);
      writer.u32(low);
      writer.u32(high);
    } else {
      writer.u8(ClientIdKind.none);
    }
  }
}
