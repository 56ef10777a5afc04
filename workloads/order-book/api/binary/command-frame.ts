import { RecordKind } from '../../exchange/record.ts';
import type { OrderType, SelfTrade, TimeInForce } from '../../exchange/terms.ts';
import { isPostOnlyStop, termsByte } from '../../exchange/terms.ts';
import { MAX_QUANTITY, type Side } from '../../matching/book.ts';
import { MAX_PRICE } from '../../matching/ladder.ts';
import { codeNumber } from './codes.ts';

/**
 * Size of every command frame. Numbers are unsigned and little-endian. The fields have the same offsets as in the
 * journal's command records (exchange/record.ts), so the order book need not decode a command: it overwrites REQUEST
 * and RESERVED with the account and time.
 */
export const FRAME_BYTES = 40;

/** Offsets of the fields. A field that a kind of command does not use is zero. */
export const KIND = 0;
export const TERMS = 1;
export const SYMBOL = 2;
export const REQUEST = 4;
export const ID = 8;
export const PRICE = 16;
export const QUANTITY = 20;
export const STOP_PRICE = 24;
export const DISPLAY_QUANTITY = 28;
export const RESERVED = 32;

/** The upper 32 bits of 2^53 − 1. Larger IDs would lose precision. */
const MAX_HIGH = 0x1f_ffff;

/**
 * The validation result for a malformed frame. The client and server no longer agree on frame boundaries, so the
 * connection is closed.
 */
export const BROKEN = -1;

const PRICE_OUT_OF_RANGE = codeNumber('priceOutOfRange');
const QUANTITY_OUT_OF_RANGE = codeNumber('quantityOutOfRange');
const INVALID_ORDER_ID = codeNumber('invalidOrderId');
const INVALID_CLIENT_ORDER_ID = codeNumber('invalidClientOrderId');
const INVALID_POST_ONLY = codeNumber('invalidPostOnly');
const INVALID_REQUEST = codeNumber('invalidRequest');

/**
 * Validates the frame at offset `at`. Returns 0 if it is a valid command, the error number if it is rejected, or
 * BROKEN. Admission checks the terms that all protocols share. Does not allocate.
 */
export function checkFrame(view: DataView, at: number): number {
  if (view.getUint32(at + RESERVED, true) !== 0 || view.getUint32(at + RESERVED + 4, true) !== 0) return BROKEN;
  switch (view.getUint8(at + KIND)) {
    case RecordKind.place:
      return checkPlace(view, at);
    case RecordKind.cancel:
    case RecordKind.cancelByClientId:
      return view.getUint32(at + PRICE, true) === 0 && view.getUint32(at + QUANTITY, true) === 0
        ? checkTarget(view, at)
        : BROKEN;
    case RecordKind.replace:
    case RecordKind.replaceByClientId:
      return checkReplace(view, at);
    default:
      return BROKEN;
  }
}

function checkPlace(view: DataView, at: number): number {
  if (isPostOnlyStop(view.getUint8(at + TERMS), view.getUint32(at + STOP_PRICE, true))) return INVALID_POST_ONLY;
  return view.getUint32(at + ID + 4, true) > MAX_HIGH ? INVALID_CLIENT_ORDER_ID : 0;
}

function checkReplace(view: DataView, at: number): number {
  const target = checkTarget(view, at);
  if (target !== 0) return target;
  const price = view.getUint32(at + PRICE, true);
  const quantity = view.getUint32(at + QUANTITY, true);
  if (price === 0 && quantity === 0) return INVALID_REQUEST;
  if (price > MAX_PRICE) return PRICE_OUT_OF_RANGE;
  return quantity > MAX_QUANTITY ? QUANTITY_OUT_OF_RANGE : 0;
}

/** Checks that a cancel or replace identifies an order and sets none of the fields that only new orders use. */
function checkTarget(view: DataView, at: number): number {
  if (view.getUint8(at + TERMS) !== 0 || view.getUint16(at + SYMBOL, true) !== 0) return BROKEN;
  if (view.getUint32(at + STOP_PRICE, true) !== 0 || view.getUint32(at + DISPLAY_QUANTITY, true) !== 0) return BROKEN;
  const low = view.getUint32(at + ID, true);
  const high = view.getUint32(at + ID + 4, true);
  if (high <= MAX_HIGH && low + high > 0) return 0;
  return view.getUint8(at + KIND) >= RecordKind.cancelByClientId ? INVALID_CLIENT_ORDER_ID : INVALID_ORDER_ID;
}

/**
 * A command as a client specifies it. IDs are integers up to 2^53 − 1, prices are in ticks, and quantities are in lots.
 */
export type FrameCommand = FramePlace | FrameCancel | FrameReplace;

export interface FramePlace {
  readonly kind: 'place';
  /** A request number chosen by the client, which the result frame echoes. */
  readonly request: number;
  /** The symbol's number from the welcome frame. */
  readonly symbol: number;
  readonly side: Side;
  readonly type?: OrderType;
  readonly timeInForce?: TimeInForce;
  readonly postOnly?: boolean;
  readonly selfTrade?: SelfTrade;
  /** The limit price in ticks. It is 0 or absent for a market order. */
  readonly price?: number;
  readonly quantity: number;
  readonly stopPrice?: number;
  readonly displayQuantity?: number;
  /** The client's own ID for the order. It is 0 or absent if the order has none. */
  readonly clientOrderId?: number;
}

/** Identifies an order by its order ID or by its client order ID. */
type FrameTarget = { readonly orderId: number } | { readonly clientOrderId: number };
type FrameCancel = { readonly kind: 'cancel'; readonly request: number } & FrameTarget;
type FrameReplace = {
  readonly kind: 'replace';
  readonly request: number;
  /** New price. If 0 or absent, the price is unchanged. */
  readonly price?: number;
  /** New total quantity. If 0 or absent, the quantity is unchanged. */
  readonly quantity?: number;
} & FrameTarget;

/** Encodes `command` at offset `at` without validating it. The order book rejects invalid values. */
export function writeFrame(view: DataView, at: number, command: FrameCommand): void {
  for (let word = 0; word < FRAME_BYTES; word += 4) view.setUint32(at + word, 0);
  view.setUint32(at + REQUEST, command.request, true);
  if (command.kind === 'place') {
    writePlace(view, at, command);
    return;
  }
  const byClientId = 'clientOrderId' in command;
  writeId(view, at + ID, byClientId ? command.clientOrderId : command.orderId);
  if (command.kind === 'cancel') {
    view.setUint8(at + KIND, byClientId ? RecordKind.cancelByClientId : RecordKind.cancel);
    return;
  }
  view.setUint8(at + KIND, byClientId ? RecordKind.replaceByClientId : RecordKind.replace);
  view.setUint32(at + PRICE, command.price ?? 0, true);
  view.setUint32(at + QUANTITY, command.quantity ?? 0, true);
}

/** Encodes `command` as a frame in a new buffer. */
export function encodeFrame(command: FrameCommand): Buffer {
  const frame = Buffer.alloc(FRAME_BYTES);
  writeFrame(new DataView(frame.buffer, frame.byteOffset), 0, command);
  return frame;
}

function writePlace(view: DataView, at: number, command: FramePlace): void {
  const { side, type = 'limit', timeInForce = 'GTC', selfTrade = 'allow', postOnly = false } = command;
  view.setUint8(at + KIND, RecordKind.place);
  view.setUint8(at + TERMS, termsByte({ side, type, timeInForce, postOnly, selfTrade }));
  view.setUint16(at + SYMBOL, command.symbol, true);
  writeId(view, at + ID, command.clientOrderId ?? 0);
  view.setUint32(at + PRICE, command.price ?? 0, true);
  view.setUint32(at + QUANTITY, command.quantity, true);
  view.setUint32(at + STOP_PRICE, command.stopPrice ?? 0, true);
  view.setUint32(at + DISPLAY_QUANTITY, command.displayQuantity ?? 0, true);
}

function writeId(view: DataView, at: number, id: number): void {
  // setUint32 keeps the low 32 bits of the ID.
  view.setUint32(at, id, true);
  view.setUint32(at + 4, Math.floor(id / 2 ** 32), true);
}
