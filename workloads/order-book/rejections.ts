import { publishErrors } from '@sluice/contract';
import { Reason } from './matching/reports.ts';

export type Command = 'place' | 'oco' | 'replace' | 'cancel';
const EVERY: readonly Command[] = ['place', 'oco', 'replace', 'cancel'];
const TRADING: readonly Command[] = ['place', 'oco', 'replace'];
const PLACING: readonly Command[] = ['place', 'oco'];
const OCO: readonly Command[] = ['oco'];
const BY_ID: readonly Command[] = ['replace', 'cancel'];
const REPLACE: readonly Command[] = ['replace'];

/** All that is known of one rejection. */
interface Row {
  /** For programs: `SLUICE_…`, the same over every protocol and for ever. */
  readonly code: string;
  /** HTTP status. */
  readonly status: number;
  /** Its number at the binary port; absent where no frame can be rejected so. Clients have it compiled in: never given to another. */
  readonly binary?: number;
  /** Its number in the results of command records (exchange/record.ts). Never given to another either. */
  readonly record?: number;
  /** The `Reason` of the matching engine that it stands for. */
  readonly reason?: number;
  /** Which commands of a client can be answered with it. */
  readonly commands?: readonly Command[];
  readonly retryAfterSeconds?: number;
  /** What kind of failure it is, for the reference pages. */
  readonly title: string;
  /** What the client is told, where nothing more particular can be said. */
  readonly sentence?: string;
}

/**
 * Every reason for which a client's command, frame or connection is rejected: types, numbers, API description and pages come from here.
 * How Binance- and Coinbase-shaped clients are told is in the folders of those protocols.
 */
// biome-ignore format: a table, read by its rows
const table = {
  invalidSymbol: { code: 'SLUICE_INVALID_SYMBOL', status: 400,
    commands: PLACING, title: 'The symbol is not valid' },
  unknownSymbol: { code: 'SLUICE_UNKNOWN_SYMBOL', status: 404, binary: 15, record: 1,
    commands: PLACING, title: 'The book does not trade this symbol',
    sentence: 'The book does not trade this symbol. GET /v1/symbols lists those it does.' },
  invalidSide: { code: 'SLUICE_INVALID_SIDE', status: 400,
    commands: PLACING, title: 'The side is not valid' },
  invalidType: { code: 'SLUICE_INVALID_ORDER_TYPE', status: 400,
    commands: PLACING, title: 'The order type is not valid' },
  invalidTimeInForce: { code: 'SLUICE_INVALID_TIME_IN_FORCE', status: 400, binary: 16,
    commands: PLACING, title: 'The time in force is not valid',
    sentence: 'A market order cannot rest: its timeInForce is "IOC" or "FOK".' },
  invalidPostOnly: { code: 'SLUICE_INVALID_POST_ONLY', status: 400, binary: 17,
    commands: PLACING, title: 'Post-only does not fit the order',
    sentence: 'Only a limit order that may rest can be postOnly. The binary port also rejects a post-only stop.' },
  invalidPrice: { code: 'SLUICE_INVALID_PRICE', status: 400, binary: 19,
    commands: TRADING, title: 'The price is not valid',
    sentence: 'A limit order needs a price, and a market order has no price.' },
  priceOffTick: { code: 'SLUICE_PRICE_OFF_TICK', status: 400,
    commands: TRADING, title: 'The price is not a multiple of the tick size' },
  priceOutOfRange: { code: 'SLUICE_PRICE_OUT_OF_RANGE', status: 400, binary: 20,
    commands: TRADING, title: 'The price is out of range' },
  invalidQuantity: { code: 'SLUICE_INVALID_QUANTITY', status: 400, binary: 21,
    commands: TRADING, title: 'The quantity is not valid',
    sentence: 'The quantity must be greater than zero.' },
  quantityOffLot: { code: 'SLUICE_QUANTITY_OFF_LOT', status: 400,
    commands: TRADING, title: 'The quantity is not a multiple of the lot size' },
  quantityOutOfRange: { code: 'SLUICE_QUANTITY_OUT_OF_RANGE', status: 400, binary: 22,
    commands: TRADING, title: 'The quantity is out of range' },
  invalidClientOrderId: { code: 'SLUICE_INVALID_CLIENT_ORDER_ID', status: 400, binary: 26,
    commands: PLACING, title: 'The client order id is not valid',
    sentence: 'clientOrderId must have 1 to 64 visible ASCII characters.' },
  invalidOrderId: { code: 'SLUICE_INVALID_ORDER_ID', status: 400, binary: 25,
    commands: EVERY, title: 'The order id is not valid' },
  invalidAccount: { code: 'SLUICE_INVALID_ACCOUNT', status: 400, binary: 8,
    commands: EVERY, title: 'The account is not valid' },
  duplicateClientOrderId: { code: 'SLUICE_DUPLICATE_CLIENT_ORDER_ID', status: 409, binary: 28, record: 2,
    commands: PLACING, title: 'The client order id belongs to another order',
    sentence: 'Another order of this account has this clientOrderId and other terms: choose a new one.' },
  orderNotFound: { code: 'SLUICE_ORDER_NOT_FOUND', status: 404, binary: 29, record: 7,
    commands: BY_ID, title: 'There is no such order',
    sentence: 'The account has no such order, or it was closed so long ago that it is forgotten.' },
  orderClosed: { code: 'SLUICE_ORDER_CLOSED', status: 409, binary: 30, record: 8,
    commands: BY_ID, title: 'The order is no longer open',
    sentence: 'The order is not open any more: nothing was changed.' },
  quantityBelowFilled: { code: 'SLUICE_QUANTITY_BELOW_FILLED', status: 409, binary: 31, record: 9,
    commands: REPLACE, title: 'More than the new quantity is filled already',
    sentence: 'As much as the new quantity or more is filled already: cancel the order to close it.' },
  wouldMatch: { code: 'SLUICE_WOULD_MATCH', status: 422, binary: 32, record: 5, reason: Reason.wouldMatch,
    commands: TRADING, title: 'A post-only order would have matched at once',
    sentence: 'The order is postOnly and would have matched at once, so it was not placed.' },
  notFillable: { code: 'SLUICE_NOT_FILLABLE', status: 422, binary: 33, record: 6, reason: Reason.notFillable,
    commands: PLACING, title: 'A fill-or-kill order could not be filled',
    sentence: 'There is not enough on the other side to fill the order wholly, so none of it was.' },
  tooManyOpenOrders: { code: 'SLUICE_TOO_MANY_OPEN_ORDERS', status: 409, binary: 34, record: 3,
    commands: PLACING, title: 'The account has as many open orders as it may have',
    sentence: 'The account has as many open orders as it may have: cancel some first.' },
  bookFull: { code: 'SLUICE_BOOK_FULL', status: 503, binary: 35, record: 4, reason: Reason.bookFull,
    commands: PLACING, retryAfterSeconds: 5, title: 'The book holds as many orders as it can',
    sentence: 'The book holds as many open orders as it can: send the order again later.' },
  halted: { code: 'SLUICE_HALTED', status: 409, binary: 36, record: 11, reason: Reason.halted,
    commands: TRADING, title: 'Trading of the symbol is halted',
    sentence: 'Trading of the symbol is halted: open orders can be cancelled, and nothing else.' },
  notInAuction: { code: 'SLUICE_NOT_IN_AUCTION', status: 409, binary: 37, record: 12, reason: Reason.notInAuction,
    commands: TRADING, title: 'The call before an auction takes no such order',
    sentence: 'The symbol is in a call before an auction, which takes limit orders without anything further.' },
  outOfBand: { code: 'SLUICE_OUT_OF_BAND', status: 422, binary: 38, record: 13, reason: Reason.outOfBand,
    commands: TRADING, title: 'The price is outside of the band of the symbol',
    sentence: 'The price is outside of what the symbol takes now.' },
  noLastPrice: { code: 'SLUICE_NO_LAST_PRICE', status: 409, binary: 39, record: 14, reason: Reason.noLastPrice,
    commands: TRADING, title: 'The order needs a last price, and nothing has traded',
    sentence: 'Nothing has traded yet, so there is no price to compare the order with.' },
  badPartner: { code: 'SLUICE_BAD_PARTNER', status: 409, binary: 40, record: 15, reason: Reason.badPartner,
    commands: PLACING, title: 'The order to link with cannot be linked',
    sentence: 'linkedTo must be an open order of the account, in the same symbol and on the same side, that is not linked.' },
  stopWaiting: { code: 'SLUICE_STOP_WAITING', status: 409, binary: 41, record: 16, reason: Reason.waiting,
    commands: REPLACE, title: 'A stop that waits cannot be changed',
    sentence: 'The stop waits for its price: cancel it and send another one.' },
  accountBlocked: { code: 'SLUICE_ACCOUNT_BLOCKED', status: 403, binary: 42, record: 17,
    commands: TRADING, title: 'The kill switch of the account is on',
    sentence: 'The kill switch of the account is on: it takes no orders until it is lifted.' },
  alreadyExpired: { code: 'SLUICE_ALREADY_EXPIRED', status: 400, binary: 43, record: 18,
    commands: PLACING, title: 'The order would have expired already',
    sentence: 'expiresTime is not later than now.' },
  unknownAccount: { code: 'SLUICE_UNKNOWN_ACCOUNT', status: 404, binary: 45, record: 19,
    title: 'No account has this number' },
  tooManyAccounts: { code: 'SLUICE_TOO_MANY_ACCOUNTS', status: 503, binary: 44, record: 20,
    title: 'All numbers of accounts are given',
    sentence: 'The book has given all numbers that it has for accounts.' },
  invalidRecord: { code: 'SLUICE_INVALID_RECORD', status: 400, binary: 46, record: 21,
    title: 'A field of a command record is out of range',
    sentence: 'A field of the record is out of range.' },
  orderTooLarge: { code: 'SLUICE_ORDER_TOO_LARGE', status: 422, binary: 48, record: 22,
    commands: TRADING, title: 'The quantity is above the limit of the account',
    sentence: 'The quantity is above what the account may order at once in this symbol.' },
  notionalTooLarge: { code: 'SLUICE_NOTIONAL_TOO_LARGE', status: 422, binary: 49, record: 23,
    commands: TRADING, title: 'Price times quantity is above the limit of the account',
    sentence: 'Price times quantity is above what the account may order at once in this symbol.' },
  openNotionalTooLarge: { code: 'SLUICE_OPEN_NOTIONAL_TOO_LARGE', status: 409, binary: 50, record: 24,
    commands: TRADING, title: 'The open orders of the account would be above its limit',
    sentence: 'Price times quantity of all open orders would be above what the account may have in this symbol.' },
  priceTooFar: { code: 'SLUICE_PRICE_TOO_FAR', status: 422, binary: 51, record: 25,
    commands: TRADING, title: 'The price is too far through the last price',
    sentence: 'The price is farther through the last price than the account may go: look at it again.' },
  wouldTrigger: { code: 'SLUICE_WOULD_TRIGGER', status: 422, binary: 52, record: 26,
    commands: OCO, title: 'The stop price was passed already',
    sentence: 'The stop price was passed already, so the OCO was not placed.' },
  invalidOco: { code: 'SLUICE_INVALID_PAIR', status: 400,
    commands: OCO, title: 'The two orders are not an OCO' },
  invalidStop: { code: 'SLUICE_INVALID_STOP', status: 400, binary: 23,
    commands: PLACING, title: 'The stop price is not valid' },
  invalidDisplayQuantity: { code: 'SLUICE_INVALID_DISPLAY_QUANTITY', status: 400, binary: 24,
    commands: PLACING, title: 'The display quantity is not valid',
    sentence: 'displayQuantity is for a limit order that may rest, and is at most its quantity.' },
  invalidSelfTrade: { code: 'SLUICE_INVALID_SELF_TRADE', status: 400, binary: 18,
    commands: PLACING, title: 'The self-trade mode is not valid' },
  invalidPhase: { code: 'SLUICE_INVALID_PHASE', status: 400,
    title: 'The phase is not valid' },
  invalidBand: { code: 'SLUICE_INVALID_BAND', status: 400,
    title: 'The band of prices is not valid' },
  invalidExpiry: { code: 'SLUICE_INVALID_EXPIRY', status: 400,
    commands: PLACING, title: 'The expiry time is not valid' },
  invalidFrame: { code: 'SLUICE_INVALID_FRAME', status: 400, binary: 1,
    title: 'The bytes are not of the binary protocol' },
  unsupportedVersion: { code: 'SLUICE_UNSUPPORTED_VERSION', status: 400, binary: 2,
    title: 'The book does not speak this version of the binary protocol' },
  frameTimeout: { code: 'SLUICE_FRAME_TIMEOUT', status: 408, binary: 3,
    title: 'The rest of a hello or frame did not arrive' },
  slowReader: { code: 'SLUICE_SLOW_READER', status: 408, binary: 4,
    title: 'The client does not read what it is sent' },
  rateLimited: { code: 'SLUICE_RATE_LIMITED', status: 429, binary: 11,
    commands: EVERY, retryAfterSeconds: 1, title: 'The account sends more than it may' },
  overloaded: { code: 'SLUICE_OVERLOADED', status: 503, binary: 10,
    commands: EVERY, retryAfterSeconds: 1, title: 'More orders wait for the disk than the book allows' },
  stopping: { code: 'SLUICE_STOPPING', status: 503, binary: 9,
    commands: EVERY, retryAfterSeconds: 2, title: 'The book is stopping' },
  diskFull: { code: 'SLUICE_DISK_FULL', status: 503, binary: 12,
    commands: EVERY, retryAfterSeconds: 5, title: 'The disk of the journal is full' },
  journalFailed: { code: 'SLUICE_JOURNAL_FAILED', status: 503, binary: 13,
    commands: EVERY, title: 'The journal has stopped for good' },
  notLeader: { code: 'SLUICE_NOT_LEADER', status: 503, binary: 54,
    commands: EVERY, retryAfterSeconds: 1, title: 'The member does not lead the book',
    sentence: 'This member does not lead the book, or no longer: the order was not taken. Send it again, or to another member.' },
  outcomeUnknown: { code: 'SLUICE_OUTCOME_UNKNOWN', status: 503, binary: 55,
    commands: EVERY, title: 'The order may have been taken',
    sentence: 'The order may have been taken: send it again with the same clientOrderId, or look for it.' },
  outboxFailed: { code: publishErrors.outbox, status: 503, binary: 53,
    commands: TRADING, title: 'The outbox cannot be written' },
  publishBacklog: { code: 'SLUICE_PUBLISH_BACKLOG', status: 503, binary: 47,
    commands: TRADING, retryAfterSeconds: 1, title: 'Too many trades wait for the broker' },
  symbolChanged: { code: 'SLUICE_SYMBOL_CHANGED', status: 500, record: 10,
    title: 'A symbol differs from the journal',
    sentence: 'The symbol is there already.' },
} as const satisfies Readonly<Record<string, Row>>;

export type RejectionName = keyof typeof table;
/** Those that the exchange decides, which results of records can say. */
export type Rejection = {
  [Name in RejectionName]: (typeof table)[Name] extends { readonly record: number } ? Name : never;
}[RejectionName];

/** Those that can answer an order or a change of one, whatever the protocol. */
export type CommandRejection = {
  [Name in RejectionName]: (typeof table)[Name] extends { readonly commands: readonly Command[] } ? Name : never;
}[RejectionName];

export const rejections: Readonly<Record<RejectionName, Row>> = table;

/** The names by one of their numbers. */
function namesBy(number: 'binary' | 'record' | 'reason'): readonly (RejectionName | undefined)[] {
  const names: (RejectionName | undefined)[] = [undefined];
  for (const name of Object.keys(table) as RejectionName[]) names[rejections[name][number] ?? 0] = name;
  names[0] = undefined;
  return Array.from(names);
}

/** By the number in a result of a record; 0: it was done. */
export const REJECTIONS = namesBy('record') as readonly (Rejection | undefined)[];
const BY_REASON = namesBy('reason') as readonly (Rejection | undefined)[];

/** The rejection that belongs to a reason of the engine. */
export function rejectionOf(reason: number): Rejection {
  const rejection = BY_REASON[reason];
  if (rejection === undefined) throw new Error(`the book rejected for a reason that nobody expects: ${reason}`);
  return rejection;
}
