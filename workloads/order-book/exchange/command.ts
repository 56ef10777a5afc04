import { laterVersion } from '../later-version.ts';
import type { Side } from '../matching/book.ts';
import { type ApiKey, readKey, writeKey } from './api-keys.ts';
import { type ByteReader, ByteWriter } from './bytes.ts';
import { isWideTransfer, type LedgerCommand, readLedgerCommand, writeLedgerCommand } from './ledger/commands.ts';
import { RECORD_BYTES } from './record.ts';
import { type OrderType, plainTermsByte, SELF_TRADES, type SelfTrade, type TimeInForce, termsOf } from './terms.ts';

/** A symbol's configuration, with its tick and lot sizes as the configured decimal strings. */
export interface SymbolConfig {
  readonly name: string;
  readonly tickSize: string;
  readonly lotSize: string;
}

/** Limits that affect the outcome of commands. They are recorded in the log, so that a replay has the same outcomes. */
export interface ExchangeLimits {
  /** The maximum number of open orders per account. */
  readonly maxOrdersPerAccount: number;
  /** The number of closed orders that are retained, along with their client order IDs. */
  readonly closedOrdersKept: number;
  /** How long a client order ID is recognized even if its order is not retained. Release 1.0.0 cannot read it. */
  readonly retryMs?: number | undefined;
}

/**
 * The risk limits of one account in one symbol, where 0 means unlimited. Notional values are price × quantity, in ticks
 * × lots.
 */
export interface RiskLimits {
  /** The maximum quantity of one order, in lots. */
  readonly maxQuantity: number;
  /** The maximum notional value of one order. */
  readonly maxNotional: number;
  /** The maximum total notional value of the open orders. */
  readonly maxOpenNotional: number;
  /** How far a buy may be above the last price, or a sell below it, in basis points. */
  readonly maxDistance: number;
}

export const NO_LIMITS: RiskLimits = { maxQuantity: 0, maxNotional: 0, maxOpenNotional: 0, maxDistance: 0 };

/**
 * A change to the exchange's state. Commands are the source of truth: the state is a pure function of them, so a
 * command carries its own timestamp (`timeMs`, in milliseconds since the Unix epoch).
 */
export type Command =
  | ({ readonly kind: 'symbol' } & SymbolConfig)
  | ({ readonly kind: 'limits' } & ExchangeLimits)
  | PlaceCommand
  | { readonly kind: 'cancel'; readonly timeMs: number; readonly account: string; readonly orderId: number }
  | ReplaceCommand
  /** An expiry sweep, which cancels the orders that have expired by `timeMs`. No other command expires orders. */
  | { readonly kind: 'expire'; readonly timeMs: number }
  /** Halts a symbol, starts its call phase, or starts continuous trading with an auction of the collected orders. */
  | { readonly kind: 'phase'; readonly timeMs: number; readonly symbol: string; readonly phase: PhaseName }
  /** Sets the range of prices that a symbol accepts, in ticks. */
  | { readonly kind: 'band'; readonly symbol: string; readonly lowest: number; readonly highest: number }
  /** The kill switch: cancels all open orders of an account and rejects its new orders until it is unblocked. */
  | { readonly kind: 'kill'; readonly timeMs: number; readonly account: string; readonly blocked: boolean }
  /** Assigns an account number for use in command records. An existing number is kept. */
  | { readonly kind: 'account'; readonly account: string }
  /** Sets a symbol's risk limits for one account, or the default for all accounts if `account` is ''. */
  | ({ readonly kind: 'risk'; readonly account: string; readonly symbol: string } & RiskLimits)
  /** Overrides `maxOrdersPerAccount` for one account. A value of 0 removes the override. */
  | { readonly kind: 'accountOrders'; readonly account: string; readonly maxOrders: number }
  /** Records whether the account has a connection with cancel on disconnect, so that a restore cancels its orders. */
  | { readonly kind: 'armed'; readonly account: string; readonly isArmed: boolean }
  | OcoCommand
  | LedgerCommand
  | ({ readonly kind: 'key' } & ApiKey)
  | { readonly kind: 'revokeKey'; readonly id: string };

export type PhaseName = 'continuous' | 'halted' | 'call';

/**
 * How the client specified an order's expiry: as an absolute time (`until`), or relative to when the book accepts the
 * order. A retry of the same request refers to the same order, even if the relative expiry would resolve to a different
 * time.
 */
export type Lifetime = 'until' | 'endOfDay' | 'oneMinute' | 'oneHour' | 'oneDay';

/** Optional order parameters. A numeric field is 0 if it is not set. */
export interface ExtraTerms {
  /** The last trade price at which a stop order is triggered, in ticks. */
  readonly stopPrice: number;
  /** The visible quantity of an iceberg order, in lots. */
  readonly displayQuantity: number;
  readonly selfTrade: SelfTrade;
  /** The expiry time, in milliseconds since the Unix epoch. */
  readonly expiresMs: number;
  /** How the client specified `expiresMs`. */
  readonly lifetime: Lifetime;
  /**
   * The ID of another open order of the account. When either order trades, is triggered or leaves the book, the other
   * is canceled.
   */
  readonly linkedTo: number;
}

export const NO_EXTRA: ExtraTerms = {
  stopPrice: 0,
  displayQuantity: 0,
  selfTrade: 'allow',
  expiresMs: 0,
  lifetime: 'until',
  linkedTo: 0,
};

export interface PlaceCommand {
  readonly kind: 'place';
  readonly timeMs: number;
  readonly account: string;
  /** The client order ID, or '' if the client specified none. */
  readonly clientOrderId: string;
  readonly symbol: string;
  readonly side: Side;
  readonly type: OrderType;
  readonly timeInForce: TimeInForce;
  readonly postOnly: boolean;
  /** The limit price in ticks, or 0 for a market order. */
  readonly price: number;
  /** The quantity in lots. In a command with `quoteQuantity`, it is 0. */
  readonly quantity: number;
  /** The value that a market order trades at most, in ticks × lots. The exchange derives the quantity from it. */
  readonly quoteQuantity?: number;
  readonly extra?: ExtraTerms;
}

export interface ReplaceCommand {
  readonly kind: 'replace';
  readonly timeMs: number;
  readonly account: string;
  readonly orderId: number;
  /** The new price in ticks, or 0 to keep the current price. */
  readonly price: number;
  /** The new total quantity in lots, including any filled part, or 0 to keep the current quantity. */
  readonly quantity: number;
}

/**
 * Atomically places a one-cancels-the-other (OCO) pair of orders. The command takes two sequence numbers, one per
 * order.
 */
export interface OcoCommand {
  readonly kind: 'oco';
  readonly timeMs: number;
  readonly account: string;
  readonly symbol: string;
  /** The stop order. Its ID is the first of the two sequence numbers. */
  readonly stop: Leg;
  readonly limit: Leg;
}

/** One order of an OCO. */
export type Leg = Terms & { readonly clientOrderId: string; readonly extra: ExtraTerms };

/**
 * Returns the time through which orders must be expired before the command is applied. It is -Infinity for a command
 * that order expiry cannot affect, and for an expiry sweep, which carries its own time.
 */
export function decidedMs(command: Command): number {
  return command.kind !== 'expire' && 'timeMs' in command ? command.timeMs : Number.NEGATIVE_INFINITY;
}

/** Returns the earliest expiry time of the orders that a command may place, or Infinity if none of them expires. */
export function firstExpiryMs(command: Command): number {
  if (command.kind === 'oco') return Math.min(expiryOf(command.stop), expiryOf(command.limit));
  return command.kind === 'place' ? expiryOf(command) : Number.POSITIVE_INFINITY;
}

function expiryOf({ extra = NO_EXTRA }: Pick<PlaceCommand, 'extra'>): number {
  return extra.expiresMs === 0 ? Number.POSITIVE_INFINITY : extra.expiresMs;
}

/** Whether others act on the command's outcome in a way that no restore can undo. */
export function isIrreversible(command: Command): boolean {
  return command.kind === 'revokeKey' || (command.kind === 'transfer' && command.type === 'withdrawal');
}

/** Returns how many sequence numbers a command takes: two for an OCO, which places two orders, and otherwise one. */
export function sequencesOf(command: Command): number {
  return command.kind === 'oco' ? 2 : 1;
}

/**
 * The command kinds, indexed by the first byte of an encoded command. Orders with extra terms or a relative expiry have
 * their own codes, so that encodings from older versions stay valid and older versions reject what they would misread.
 */
const KINDS = [
  'symbol',
  'limits',
  'place',
  'cancel',
  'replace',
  'placeExtra',
  'expire',
  'phase',
  'band',
  'kill',
  'account',
  'records',
  'risk',
  'accountOrders',
  'oco',
  'placeSpan',
  'ocoSpan',
  'placeQuote',
  'balances',
  'asset',
  'settlement',
  'fees',
  'transfer',
  'key',
  'revokeKey',
  'upgradeLedger',
  'wideTransfer',
  'minimums',
  'limitsWithRetry',
  'armed',
] as const;
const RECORDS = KINDS.indexOf('records');
export const LIFETIMES: readonly Lifetime[] = ['until', 'endOfDay', 'oneMinute', 'oneHour', 'oneDay'];
const PHASES: readonly PhaseName[] = ['continuous', 'halted', 'call'];

function kindOf(command: Command): (typeof KINDS)[number] {
  if (command.kind === 'oco') return hasSpan(command.stop) || hasSpan(command.limit) ? 'ocoSpan' : 'oco';
  if (command.kind === 'place' && command.quoteQuantity !== undefined) return 'placeQuote';
  if (command.kind === 'transfer' && isWideTransfer(command)) return 'wideTransfer';
  if (command.kind === 'limits' && command.retryMs !== undefined) return 'limitsWithRetry';
  const hasExtra = command.kind === 'place' && command.extra !== undefined;
  if (!hasExtra) return command.kind;
  return hasSpan(command) ? 'placeSpan' : 'placeExtra';
}

function hasSpan({ extra = NO_EXTRA }: Pick<PlaceCommand, 'extra'>): boolean {
  return extra.lifetime !== 'until';
}

export function writeCommand(writer: ByteWriter, command: Command): void {
  const kind = kindOf(command);
  writer.u8(KINDS.indexOf(kind));
  switch (command.kind) {
    case 'symbol':
      writer.text(command.name);
      writer.text(command.tickSize);
      writer.text(command.lotSize);
      return;
    case 'limits':
      writer.u32(command.maxOrdersPerAccount);
      writer.u32(command.closedOrdersKept);
      if (command.retryMs !== undefined) writer.u32(command.retryMs);
      return;
    case 'armed':
      writer.text(command.account);
      writer.u8(command.isArmed ? 1 : 0);
      return;
    case 'place':
      writer.u53(command.timeMs);
      writer.text(command.account);
      writer.text(command.clientOrderId);
      writer.text(command.symbol);
      writeTerms(writer, command);
      if (command.quoteQuantity !== undefined) writer.u53(command.quoteQuantity);
      if (kind !== 'place') writeExtraTerms(writer, command.extra ?? NO_EXTRA);
      if (command.extra !== undefined && kind === 'placeSpan') writeLifetime(writer, command.extra);
      return;
    case 'expire':
      writer.u53(command.timeMs);
      return;
    case 'phase':
      writer.u53(command.timeMs);
      writer.text(command.symbol);
      writer.u8(PHASES.indexOf(command.phase));
      return;
    case 'band':
      writer.text(command.symbol);
      writer.u32(command.lowest);
      writer.u32(command.highest);
      return;
    case 'kill':
      writer.u53(command.timeMs);
      writer.text(command.account);
      writer.u8(command.blocked ? 1 : 0);
      return;
    case 'account':
      writer.text(command.account);
      return;
    case 'risk':
      writer.text(command.account);
      writer.text(command.symbol);
      writeRisk(writer, command);
      return;
    case 'accountOrders':
      writer.text(command.account);
      writer.u32(command.maxOrders);
      return;
    case 'oco':
      writer.u53(command.timeMs);
      writer.text(command.account);
      writer.text(command.symbol);
      for (const { clientOrderId, ...terms } of [command.stop, command.limit]) {
        writer.text(clientOrderId);
        writeTerms(writer, terms);
        writeExtraTerms(writer, terms.extra);
        if (kind === 'ocoSpan') writeLifetime(writer, terms.extra);
      }
      return;
    case 'cancel':
      writer.u53(command.timeMs);
      writer.text(command.account);
      writer.u53(command.orderId);
      return;
    case 'replace':
      writer.u53(command.timeMs);
      writer.text(command.account);
      writer.u53(command.orderId);
      writer.u32(command.price);
      writer.u32(command.quantity);
      return;
    case 'key':
      writeKey(writer, command);
      return;
    case 'revokeKey':
      writer.text(command.id);
      return;
    default:
      writeLedgerCommand(writer, command);
  }
}

/** Bytes that `writeRecords` writes before the records. */
export const RECORDS_HEAD_BYTES = 5;

/**
 * Writes the header of a batch of command records (record.ts) and returns the space for the caller to write them to.
 * Each record is one command.
 */
export function writeRecords(writer: ByteWriter, count: number): Uint8Array {
  writer.u8(RECORDS);
  writer.u32(count);
  return writer.room(count * RECORD_BYTES);
}

/** Reads a batch of command records, or returns undefined if the next item is not one. */
export function readRecords(reader: ByteReader): Uint8Array | undefined {
  if (reader.next() !== RECORDS) return undefined;
  reader.u8();
  return reader.bytes(reader.u32() * RECORD_BYTES);
}

export function readCommand(reader: ByteReader): Command {
  const kind = KINDS[reader.u8()];
  switch (kind) {
    case 'symbol':
      return { kind, name: reader.text(), tickSize: reader.text(), lotSize: reader.text() };
    case 'limits':
      return { kind, maxOrdersPerAccount: reader.u32(), closedOrdersKept: reader.u32() };
    case 'limitsWithRetry':
      return {
        kind: 'limits',
        maxOrdersPerAccount: reader.u32(),
        closedOrdersKept: reader.u32(),
        retryMs: reader.u32(),
      };
    case 'armed':
      return { kind, account: reader.text(), isArmed: reader.u8() === 1 };
    case 'place':
      return readPlace(reader);
    case 'placeExtra':
      return { ...readPlace(reader), extra: readExtraTerms(reader) };
    case 'placeSpan':
      return { ...readPlace(reader), extra: readExtraWithLifetime(reader) };
    case 'placeQuote':
      return { ...readPlace(reader), quoteQuantity: reader.u53(), extra: readExtraTerms(reader) };
    case 'balances':
    case 'asset':
    case 'settlement':
    case 'fees':
    case 'transfer':
    case 'wideTransfer':
    case 'upgradeLedger':
    case 'minimums':
      return readLedgerCommand(reader, kind);
    case 'key':
      return { kind, ...readKey(reader) };
    case 'revokeKey':
      return { kind, id: reader.text() };
    case 'expire':
      return { kind, timeMs: reader.u53() };
    case 'phase':
      return { kind, timeMs: reader.u53(), symbol: reader.text(), phase: PHASES[reader.u8()] ?? 'halted' };
    case 'band':
      return { kind, symbol: reader.text(), lowest: reader.u32(), highest: reader.u32() };
    case 'kill':
      return { kind, timeMs: reader.u53(), account: reader.text(), blocked: reader.u8() === 1 };
    case 'account':
      return { kind, account: reader.text() };
    case 'risk':
      return { kind, account: reader.text(), symbol: reader.text(), ...readRisk(reader) };
    case 'accountOrders':
      return { kind, account: reader.text(), maxOrders: reader.u32() };
    case 'oco': {
      const names = { timeMs: reader.u53(), account: reader.text(), symbol: reader.text() };
      return { kind, ...names, stop: readLeg(reader, readExtraTerms), limit: readLeg(reader, readExtraTerms) };
    }
    case 'ocoSpan': {
      const names = { timeMs: reader.u53(), account: reader.text(), symbol: reader.text() };
      const [stop, limit] = [readLeg(reader, readExtraWithLifetime), readLeg(reader, readExtraWithLifetime)];
      return { kind: 'oco', ...names, stop, limit };
    }
    case 'cancel':
      return { kind, timeMs: reader.u53(), account: reader.text(), orderId: reader.u53() };
    case 'replace':
      return {
        kind,
        timeMs: reader.u53(),
        account: reader.text(),
        orderId: reader.u53(),
        price: reader.u32(),
        quantity: reader.u32(),
      };
    default:
      throw laterVersion('an unknown kind of command');
  }
}

function readPlace(reader: ByteReader): PlaceCommand {
  return {
    kind: 'place',
    timeMs: reader.u53(),
    account: reader.text(),
    clientOrderId: reader.text(),
    symbol: reader.text(),
    ...readTerms(reader),
  };
}

function readLeg(reader: ByteReader, read: (reader: ByteReader) => ExtraTerms): Leg {
  return { clientOrderId: reader.text(), ...readTerms(reader), extra: read(reader) };
}

export function writeRisk(writer: ByteWriter, limits: RiskLimits): void {
  writer.u32(limits.maxQuantity);
  writer.u53(limits.maxNotional);
  writer.u53(limits.maxOpenNotional);
  writer.u32(limits.maxDistance);
}

export function readRisk(reader: ByteReader): RiskLimits {
  return {
    maxQuantity: reader.u32(),
    maxNotional: reader.u53(),
    maxOpenNotional: reader.u53(),
    maxDistance: reader.u32(),
  };
}

/** The terms of an order, as its client specified them. */
export type Terms = Pick<
  PlaceCommand,
  'side' | 'type' | 'timeInForce' | 'postOnly' | 'price' | 'quantity' | 'quoteQuantity' | 'extra'
>;

/** One byte for side, type, time in force and post-only, then price and quantity. */
function writeTerms(writer: ByteWriter, terms: Terms): void {
  writer.u8(plainTermsByte(terms));
  writer.u32(terms.price);
  writer.u32(terms.quantity);
}

function readTerms(reader: ByteReader): Omit<Terms, 'extra'> {
  const terms = termsOf(reader.u8());
  if (terms === undefined) throw laterVersion('an order with an unknown type or time in force');
  const { side, type, timeInForce, postOnly } = terms;
  return { side, type, timeInForce, postOnly, price: reader.u32(), quantity: reader.u32() };
}

export function writeExtraTerms(writer: ByteWriter, extra: ExtraTerms): void {
  writer.u32(extra.stopPrice);
  writer.u32(extra.displayQuantity);
  writer.u8(SELF_TRADES.indexOf(extra.selfTrade));
  writer.u53(extra.expiresMs);
  writer.u53(extra.linkedTo);
}

export function readExtraTerms(reader: ByteReader): ExtraTerms {
  return {
    stopPrice: reader.u32(),
    displayQuantity: reader.u32(),
    selfTrade: SELF_TRADES[reader.u8()] ?? 'allow',
    expiresMs: reader.u53(),
    lifetime: 'until',
    linkedTo: reader.u53(),
  };
}

/**
 * Writes how the order's expiry was specified (its `lifetime`) as one byte, which follows the output of `writeExtraTerms`.
 */
export function writeLifetime(writer: ByteWriter, { lifetime }: ExtraTerms): void {
  writer.u8(LIFETIMES.indexOf(lifetime));
}

export function readExtraWithLifetime(reader: ByteReader): ExtraTerms {
  const extra = readExtraTerms(reader);
  const lifetime = LIFETIMES[reader.u8()];
  if (lifetime === undefined) throw laterVersion('an order with an unknown kind of expiry');
  return { ...extra, lifetime };
}

/** Encodes a single command, for tests and digests. */
export function encodeCommand(command: Command): Uint8Array {
  const writer = new ByteWriter(128);
  writeCommand(writer, command);
  return writer.take();
}
