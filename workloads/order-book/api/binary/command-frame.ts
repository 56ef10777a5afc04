import { RecordKind } from '../../exchange/record.ts';
import type { OrderType, SelfTrade, TimeInForce } from '../../exchange/terms.ts';
import { isPostOnlyStop, termsByte } from '../../exchange/terms.ts';
import { MAX_QUANTITY, type Side } from '../../matching/book.ts';
import { MAX_PRICE } from '../../matching/ladder.ts';
import { codeNumber } from './codes.ts';

/**
 * Every command has this many bytes. Numbers are unsigned and little-endian. The fields lie where the journal's records of commands
 * have them (exchange/record.ts), so that the book need not take a command apart: it writes account and time over REQUEST and RESERVED.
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

/** 2^53 − 1 has this upper half: larger ids would lose digits. */
const MAX_HIGH = 0x1f_ffff;

/** The frame is not one of this protocol: the sides no longer agree where a frame begins, so the connection ends. */
export const BROKEN = -1;

const PRICE_OUT_OF_RANGE = codeNumber('priceOutOfRange');
const QUANTITY_OUT_OF_RANGE = codeNumber('quantityOutOfRange');
const INVALID_ORDER_ID = codeNumber('invalidOrderId');
const INVALID_CLIENT_ORDER_ID = codeNumber('invalidClientOrderId');
const INVALID_POST_ONLY = codeNumber('invalidPostOnly');
const INVALID_REQUEST = codeNumber('invalidRequest');

/**
 * Checks whether the frame at `at` can be read as a command: 0 when it can, the number of the error that rejects it, or BROKEN. The
 * terms that all protocols share are checked by admission. Allocates nothing.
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

/** Cancel and replace name their order, and have no terms of a new one. */
function checkTarget(view: DataView, at: number): number {
  if (view.getUint8(at + TERMS) !== 0 || view.getUint16(at + SYMBOL, true) !== 0) return BROKEN;
  if (view.getUint32(at + STOP_PRICE, true) !== 0 || view.getUint32(at + DISPLAY_QUANTITY, true) !== 0) return BROKEN;
  const low = view.getUint32(at + ID, true);
  const high = view.getUint32(at + ID + 4, true);
  if (high <= MAX_HIGH && low + high > 0) return 0;
  return view.getUint8(at + KIND) >= RecordKind.cancelByClientId ? INVALID_CLIENT_ORDER_ID : INVALID_ORDER_ID;
}

/** A command as a program states it. Ids are whole numbers up to 2^53 − 1; prices in ticks, quantities in lots. */
export type FrameCommand = FramePlace | FrameCancel | FrameReplace;

export interface FramePlace {
  readonly kind: 'place';
  /** Given back in the result. */
  readonly request: number;
  /** Number of the symbol, from the welcome. */
  readonly symbol: number;
  readonly side: Side;
  readonly type?: OrderType;
  readonly timeInForce?: TimeInForce;
  readonly postOnly?: boolean;
  readonly selfTrade?: SelfTrade;
  /** 0 or absent: a market order. */
  readonly price?: number;
  readonly quantity: number;
  readonly stopPrice?: number;
  readonly displayQuantity?: number;
  /** 0 or absent: none. */
  readonly clientOrderId?: number;
}

/** By the id of the order, or by the client order id that it was placed with. */
type FrameTarget = { readonly orderId: number } | { readonly clientOrderId: number };
export type FrameCancel = { readonly kind: 'cancel'; readonly request: number } & FrameTarget;
export type FrameReplace = {
  readonly kind: 'replace';
  readonly request: number;
  /** 0 or absent: the price stays. */
  readonly price?: number;
  /** New total; 0 or absent: the quantity stays. */
  readonly quantity?: number;
} & FrameTarget;

/** Writes `command` at `at`. It writes what it is given, wrong values too: the book is who rejects them. */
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
  // The low 32 bits of any id.
  view.setUint32(at, id, true);
  view.setUint32(at + 4, Math.floor(id / 2 ** 32), true);
}
