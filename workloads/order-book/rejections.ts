import { publishErrors } from '@sluice/contract';
import { Reason } from './matching/reports.ts';

export type Command = 'place' | 'oco' | 'replace' | 'cancel';
const EVERY: readonly Command[] = ['place', 'oco', 'replace', 'cancel'];
const TRADING: readonly Command[] = ['place', 'oco', 'replace'];
const PLACING: readonly Command[] = ['place', 'oco'];
const PLACE: readonly Command[] = ['place'];
const OCO: readonly Command[] = ['oco'];
const BY_ID: readonly Command[] = ['replace', 'cancel'];
const REPLACE: readonly Command[] = ['replace'];

/** The definition of one rejection. */
interface Row {
  /** The machine-readable `SLUICE_…` code. It is the same in every protocol and never changes. */
  readonly code: string;
  /** HTTP status. */
  readonly status: number;
  /**
   * The code in the binary protocol, or absent if no frame can be rejected this way. Never reuse a code, because
   * clients compile them in.
   */
  readonly binary?: number;
  /** The rejection's numeric code in the result of a command record (exchange/record.ts). Never reuse a code. */
  readonly record?: number;
  /** The matching engine `Reason` that maps to this rejection. */
  readonly reason?: number;
  /** The client commands that can receive this rejection. */
  readonly commands?: readonly Command[];
  readonly retryAfterSeconds?: number;
  /** A short summary of the failure, for the reference pages. */
  readonly title: string;
  /** The default message for the client, used when there is no more specific one. */
  readonly sentence?: string;
}

/**
 * Every reason for rejecting a client's command, frame or connection. Types, numeric codes, the API description and the
 * reference pages are derived from this table. The mappings to Binance and Coinbase errors are in the folders of those
 * protocols.
 */
// biome-ignore format: each rejection stays on one line, as a table row.
const table = {
  invalidSymbol: { code: 'SLUICE_INVALID_SYMBOL', status: 400,
    commands: PLACING, title: 'The symbol is not valid' },
  unknownSymbol: { code: 'SLUICE_UNKNOWN_SYMBOL', status: 404, binary: 15, record: 1,
    commands: PLACING, title: 'The order book does not trade this symbol',
    sentence: 'The order book does not trade this symbol. GET /v1/symbols lists the available symbols.' },
  invalidSide: { code: 'SLUICE_INVALID_SIDE', status: 400,
    commands: PLACING, title: 'The side is not valid' },
  invalidType: { code: 'SLUICE_INVALID_ORDER_TYPE', status: 400,
    commands: PLACING, title: 'The order type is not valid' },
  invalidTimeInForce: { code: 'SLUICE_INVALID_TIME_IN_FORCE', status: 400, binary: 16,
    commands: PLACING, title: 'The time in force is not valid',
    sentence: 'A market order cannot rest in the order book, so its timeInForce must be "IOC" or "FOK".' },
  invalidPostOnly: { code: 'SLUICE_INVALID_POST_ONLY', status: 400, binary: 17,
    commands: PLACING, title: 'The order cannot be post-only',
    sentence: 'postOnly requires a limit order with timeInForce "GTC", "GTD" or "DAY". The binary protocol also rejects post-only stop orders.' },
  invalidPrice: { code: 'SLUICE_INVALID_PRICE', status: 400, binary: 19,
    commands: TRADING, title: 'The price is not valid',
    sentence: 'A limit order needs a price, and a market order must not have one.' },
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
    commands: PLACING, title: 'The client order ID is not valid',
    sentence: 'clientOrderId must have 1 to 64 visible ASCII characters.' },
  invalidOrderId: { code: 'SLUICE_INVALID_ORDER_ID', status: 400, binary: 25,
    commands: EVERY, title: 'The order ID is not valid' },
  invalidAccount: { code: 'SLUICE_INVALID_ACCOUNT', status: 400, binary: 8,
    commands: EVERY, title: 'The account is not valid' },
  duplicateClientOrderId: { code: 'SLUICE_DUPLICATE_CLIENT_ORDER_ID', status: 409, binary: 28, record: 2,
    commands: PLACING, title: 'The client order ID belongs to another order',
    sentence: 'This account already has an order with this clientOrderId and different terms. Use a new clientOrderId.' },
  alreadyPlaced: { code: 'SLUICE_ALREADY_PLACED', status: 409, binary: 63, record: 39,
    commands: PLACING, title: 'An order with this client order ID was placed, and is no longer retained',
    sentence: 'This account has just placed an order with this clientOrderId. That order is closed and no longer retained, and nothing was placed again. Look it up in the trade history.' },
  orderNotFound: { code: 'SLUICE_ORDER_NOT_FOUND', status: 404, binary: 29, record: 7,
    commands: BY_ID, title: 'The order was not found',
    sentence: 'The account has no such order, or the order was closed and is no longer retained.' },
  orderClosed: { code: 'SLUICE_ORDER_CLOSED', status: 409, binary: 30, record: 8,
    commands: BY_ID, title: 'The order is no longer open',
    sentence: 'The order is no longer open, so it cannot be amended or canceled.' },
  quantityBelowFilled: { code: 'SLUICE_QUANTITY_BELOW_FILLED', status: 409, binary: 31, record: 9,
    commands: REPLACE, title: 'The new quantity does not exceed the filled quantity',
    sentence: 'The new quantity must be greater than the quantity that is already filled. To close the order, cancel it.' },
  wouldMatch: { code: 'SLUICE_WOULD_MATCH', status: 422, binary: 32, record: 5, reason: Reason.wouldMatch,
    commands: TRADING, title: 'A post-only order would have traded immediately',
    sentence: 'The request was rejected because the order is postOnly and would have traded immediately.' },
  notFillable: { code: 'SLUICE_NOT_FILLABLE', status: 422, binary: 33, record: 6, reason: Reason.notFillable,
    commands: PLACING, title: 'A fill-or-kill order could not be filled',
    sentence: 'There is not enough quantity on the opposite side to fill the fill-or-kill order completely, so it was rejected.' },
  tooManyOpenOrders: { code: 'SLUICE_TOO_MANY_OPEN_ORDERS', status: 409, binary: 34, record: 3,
    commands: PLACING, title: 'The account has reached its limit of open orders',
    sentence: 'The account has reached its limit of open orders. Cancel some orders first.' },
  bookFull: { code: 'SLUICE_BOOK_FULL', status: 503, binary: 35, record: 4, reason: Reason.bookFull,
    commands: PLACING, retryAfterSeconds: 5, title: 'The order book has reached its limit of open orders',
    sentence: 'The order book has reached its limit of open orders. Retry the order later.' },
  halted: { code: 'SLUICE_HALTED', status: 409, binary: 36, record: 11, reason: Reason.halted,
    commands: TRADING, title: 'Trading in the symbol is halted',
    sentence: 'Trading in the symbol is halted. Open orders can be canceled, but orders cannot be placed or amended.' },
  notInAuction: { code: 'SLUICE_NOT_IN_AUCTION', status: 409, binary: 37, record: 12, reason: Reason.notInAuction,
    commands: TRADING, title: 'The order is not allowed during the call phase of an auction',
    sentence: 'The symbol is in the call phase of an auction, which accepts only plain limit orders: no market, IOC, FOK, post-only, stop, iceberg or linked orders.' },
  outOfBand: { code: 'SLUICE_OUT_OF_BAND', status: 422, binary: 38, record: 13, reason: Reason.outOfBand,
    commands: TRADING, title: "The price is outside the symbol's price band",
    sentence: "The price is outside the symbol's price band. GET /v1/symbols shows the current band." },
  noLastPrice: { code: 'SLUICE_NO_LAST_PRICE', status: 409, binary: 39, record: 14, reason: Reason.noLastPrice,
    commands: TRADING, title: 'The order requires a last trade price, but the symbol has not traded yet',
    sentence: "The symbol has not traded yet, so there is no last price against which to check the order's stop price or risk limits." },
  badPartner: { code: 'SLUICE_BAD_PARTNER', status: 409, binary: 40, record: 15, reason: Reason.badPartner,
    commands: PLACING, title: 'The order in linkedTo cannot be linked',
    sentence: 'linkedTo must refer to an open order of the same account, symbol and side that is not already linked.' },
  stopWaiting: { code: 'SLUICE_STOP_WAITING', status: 409, binary: 41, record: 16, reason: Reason.waiting,
    commands: REPLACE, title: 'An untriggered stop order cannot be amended',
    sentence: 'A stop order cannot be amended before it is triggered. Cancel it and place a new one.' },
  accountBlocked: { code: 'SLUICE_ACCOUNT_BLOCKED', status: 403, binary: 42, record: 17,
    commands: TRADING, title: "The account's kill switch is on",
    sentence: "The account's kill switch is on, by request or after a restore. It cannot place or amend orders until an administrator unblocks it." },
  alreadyExpired: { code: 'SLUICE_ALREADY_EXPIRED', status: 400, binary: 43, record: 18,
    commands: PLACING, title: "The order's expiry time has already passed",
    sentence: 'expiresTime must be in the future.' },
  unknownAccount: { code: 'SLUICE_UNKNOWN_ACCOUNT', status: 404, binary: 45, record: 19,
    title: 'The account number in a command record is unknown' },
  tooManyAccounts: { code: 'SLUICE_TOO_MANY_ACCOUNTS', status: 503, binary: 44, record: 20,
    title: 'The order book has reached its limit of binary protocol accounts',
    sentence: 'The order book has reached its limit of accounts that use the binary protocol. Use an existing account or the REST API.' },
  invalidRecord: { code: 'SLUICE_INVALID_RECORD', status: 400, binary: 46, record: 21,
    title: 'A field of a command record is out of range',
    sentence: 'A field of the command record is out of range.' },
  orderTooLarge: { code: 'SLUICE_ORDER_TOO_LARGE', status: 422, binary: 48, record: 22,
    commands: TRADING, title: "The order quantity exceeds the account's risk limit",
    sentence: "The order quantity exceeds the account's maxQuantity risk limit for this symbol. Reduce the quantity." },
  notionalTooLarge: { code: 'SLUICE_NOTIONAL_TOO_LARGE', status: 422, binary: 49, record: 23,
    commands: TRADING, title: "The order's notional value exceeds the account's risk limit",
    sentence: "The order's notional value (price × quantity) exceeds the account's maxNotional risk limit for this symbol. Reduce the quantity." },
  openNotionalTooLarge: { code: 'SLUICE_OPEN_NOTIONAL_TOO_LARGE', status: 409, binary: 50, record: 24,
    commands: TRADING, title: "The notional value of the open orders would exceed the account's risk limit",
    sentence: "The total notional value (price × quantity) of the account's open orders would exceed its maxOpenNotional risk limit for this symbol. Reduce the quantity or cancel other orders." },
  priceTooFar: { code: 'SLUICE_PRICE_TOO_FAR', status: 422, binary: 51, record: 25,
    commands: TRADING, title: 'The price is too far from the last trade price',
    sentence: "The price is further from the last trade price (or, for a stop order, the stop price) than the account's maxPriceDistance risk limit allows. Check the price." },
  wouldTrigger: { code: 'SLUICE_WOULD_TRIGGER', status: 422, binary: 52, record: 26,
    commands: OCO, title: 'The stop order would trigger immediately',
    sentence: 'The last trade price has already reached the stop price, so the OCO pair was not placed.' },
  tooManyPortions: { code: 'SLUICE_TOO_MANY_ICEBERG_PORTIONS', status: 422, binary: 56,
    commands: TRADING, title: 'The iceberg order has too many portions',
    sentence: 'An iceberg order may have at most 100,000 portions (open quantity divided by displayQuantity). Increase displayQuantity or reduce the quantity.' },
  tooManyOpenPortions: { code: 'SLUICE_TOO_MANY_OPEN_PORTIONS', status: 409, binary: 57,
    commands: TRADING, title: 'The open iceberg orders would have too many portions',
    sentence: 'Open iceberg orders may have at most 1,000,000 portions per account and 4,000,000 in the book. Increase displayQuantity or cancel other iceberg orders.' },
  tooManyFokStops: { code: 'SLUICE_TOO_MANY_FOK_STOPS', status: 409, binary: 58,
    commands: PLACE, title: 'Too many fill-or-kill stop orders are waiting',
    sentence: 'At most 250 fill-or-kill stop orders per account and 1,000 in the book may wait at a time. Use timeInForce "IOC" or cancel other fill-or-kill stop orders.' },
  insufficientFunds: { code: 'SLUICE_INSUFFICIENT_FUNDS', status: 422, binary: 60, record: 27,
    commands: TRADING, title: "The account's available balance is too low",
    sentence: "The account's available balance is too low. GET /v1/balances shows what is available and what open orders hold." },
  orderTooSmall: { code: 'SLUICE_ORDER_TOO_SMALL', status: 422, binary: 61, record: 37,
    commands: TRADING, title: "The order quantity is below the symbol's minimum",
    sentence: "The quantity, or the displayQuantity of an iceberg order, is below the symbol's minQuantity. GET /v1/symbols shows it." },
  notionalTooSmall: { code: 'SLUICE_NOTIONAL_TOO_SMALL', status: 422, binary: 62, record: 36,
    commands: TRADING, title: "The order's notional value is below the symbol's minimum",
    sentence: "The notional value (price × quantity, or × displayQuantity) is below the symbol's minNotional. GET /v1/symbols shows it." },
  noLiquidity: { code: 'SLUICE_NO_LIQUIDITY', status: 422, record: 28,
    commands: PLACE, title: 'The quote quantity trades less than one lot',
    sentence: 'The opposite side of the book is empty, or quoteQuantity is less than the value of one lot at the best price.' },
  balancesDisabled: { code: 'SLUICE_BALANCES_DISABLED', status: 404,
    title: 'The order book keeps no balances',
    sentence: 'This order book keeps no balances. Set spec.balances, or balances in the symbols file, to enable them.' },
  unknownAsset: { code: 'SLUICE_UNKNOWN_ASSET', status: 404, record: 29,
    title: 'The order book does not have this asset',
    sentence: 'The order book does not have this asset. GET /v1/assets lists the available assets.' },
  invalidAmount: { code: 'SLUICE_INVALID_AMOUNT', status: 400,
    title: 'The amount of a transfer is not valid' },
  supplyTooLarge: { code: 'SLUICE_SUPPLY_TOO_LARGE', status: 409, record: 30,
    title: 'A deposit would exceed the maximum total of the asset',
    sentence: 'The total of an asset in all accounts may be at most 2^128 − 1 times its smallest unit. GET /v1/assets shows the current total.' },
  duplicateTransferId: { code: 'SLUICE_DUPLICATE_TRANSFER_ID', status: 409, record: 31,
    title: 'The transfer ID belongs to another transfer',
    sentence: 'An earlier transfer has this ID and a different type, account, asset or amount. Use a new ID.' },
  transferTooOld: { code: 'SLUICE_TRANSFER_TOO_OLD', status: 409, record: 38,
    title: 'The order book cannot tell whether it has applied the transfer',
    sentence: 'The order book has forgotten its oldest transfer IDs, and cannot tell whether this is one of them. Send createdTime with every transfer. If that time is not after transferIds.forgottenThrough in GET /v1/assets, look the transfer up in the trade history.' },
  transferNotFound: { code: 'SLUICE_TRANSFER_NOT_FOUND', status: 404,
    title: 'No transfer with this ID has been applied or finally rejected' },
  ledgerUpgrading: { code: 'SLUICE_LEDGER_UPGRADING', status: 503, retryAfterSeconds: 5,
    title: 'The transfer needs version 2 of the ledger',
    sentence: 'The fields createdTime and final, and totals from 2^53 units, are available once the leader has upgraded the ledger. Try again.' },
  tooManyFundedAccounts: { code: 'SLUICE_TOO_MANY_FUNDED_ACCOUNTS', status: 409, record: 32,
    title: 'The order book has reached its limit of accounts with balances',
    sentence: 'At most 100,000 accounts can receive deposits. Use an existing account.' },
  balancesChanged: { code: 'SLUICE_BALANCES_CHANGED', status: 500, record: 33,
    title: 'The configured assets differ from those in the journal',
    sentence: 'The decimals of an asset and the assets of a symbol cannot be changed.' },
  keyNotFound: { code: 'SLUICE_API_KEY_NOT_FOUND', status: 404, record: 34,
    title: 'The API key was not found',
    sentence: 'The API key does not exist, or has been revoked.' },
  tooManyKeys: { code: 'SLUICE_TOO_MANY_API_KEYS', status: 409, record: 35,
    title: 'The order book has reached its limit of API keys',
    sentence: 'An order book can have at most 100,000 API keys. Revoke unused keys first.' },
  invalidOco: { code: 'SLUICE_INVALID_PAIR', status: 400,
    commands: OCO, title: 'The one-cancels-the-other (OCO) pair is not valid' },
  invalidStop: { code: 'SLUICE_INVALID_STOP', status: 400, binary: 23,
    commands: PLACING, title: 'The stop price is not valid' },
  invalidDisplayQuantity: { code: 'SLUICE_INVALID_DISPLAY_QUANTITY', status: 400, binary: 24,
    commands: PLACING, title: 'The display quantity is not valid',
    sentence: 'displayQuantity must be at most the order quantity, and requires a limit order with timeInForce "GTC", "GTD" or "DAY".' },
  invalidSelfTrade: { code: 'SLUICE_INVALID_SELF_TRADE', status: 400, binary: 18,
    commands: PLACING, title: 'The self-trade prevention mode is not valid' },
  invalidPhase: { code: 'SLUICE_INVALID_PHASE', status: 400,
    title: 'The trading phase is not valid' },
  invalidBand: { code: 'SLUICE_INVALID_BAND', status: 400,
    title: 'The price band is not valid' },
  invalidExpiry: { code: 'SLUICE_INVALID_EXPIRY', status: 400,
    commands: PLACING, title: 'The expiry time is not valid' },
  invalidFrame: { code: 'SLUICE_INVALID_FRAME', status: 400, binary: 1,
    title: 'The binary protocol frame is malformed' },
  unsupportedVersion: { code: 'SLUICE_UNSUPPORTED_VERSION', status: 400, binary: 2,
    title: 'The binary protocol version is not supported' },
  frameTimeout: { code: 'SLUICE_FRAME_TIMEOUT', status: 408, binary: 3,
    title: 'A binary protocol hello message or frame did not arrive in time' },
  slowReader: { code: 'SLUICE_SLOW_READER', status: 408, binary: 4,
    title: 'The client reads responses too slowly' },
  rateLimited: { code: 'SLUICE_RATE_LIMITED', status: 429, binary: 11,
    commands: EVERY, retryAfterSeconds: 1, title: 'The account exceeded its rate limit' },
  overloaded: { code: 'SLUICE_OVERLOADED', status: 503, binary: 10,
    commands: EVERY, retryAfterSeconds: 1, title: 'The order book receives more commands than it can take',
    sentence: 'The order book receives more commands than it can journal, or more client order IDs than it can keep for retries. Retry in a second.' },
  stopping: { code: 'SLUICE_STOPPING', status: 503, binary: 9,
    commands: EVERY, retryAfterSeconds: 2, title: 'The order book is shutting down' },
  diskFull: { code: 'SLUICE_DISK_FULL', status: 503, binary: 12,
    commands: EVERY, retryAfterSeconds: 5, title: "The journal's disk is full" },
  journalFailed: { code: 'SLUICE_JOURNAL_FAILED', status: 503, binary: 13,
    commands: EVERY, title: 'The journal has failed, and the order book must be restarted' },
  notLeader: { code: 'SLUICE_NOT_LEADER', status: 503, binary: 54,
    commands: EVERY, retryAfterSeconds: 1, title: 'The member is not the order book leader',
    sentence: 'This member is not the order book leader, so the command was not executed. Retry it, or send it to another member.' },
  outcomeUnknown: { code: 'SLUICE_OUTCOME_UNKNOWN', status: 503, binary: 55,
    commands: EVERY, title: 'The outcome of the command is unknown',
    sentence: 'The command may or may not have been executed. Retry with the same clientOrderId, or look up the order to check.' },
  fenced: { code: 'SLUICE_FENCED', status: 503, binary: 59,
    commands: EVERY, title: 'A promoted standby has replaced this order book' },
  outboxFailed: { code: publishErrors.outbox, status: 503, binary: 53,
    commands: TRADING, title: 'The outbox of unpublished trades cannot be written' },
  publishBacklog: { code: 'SLUICE_PUBLISH_BACKLOG', status: 503, binary: 47,
    commands: TRADING, retryAfterSeconds: 1, title: 'Too many trades are waiting to be published to the broker' },
  symbolChanged: { code: 'SLUICE_SYMBOL_CHANGED', status: 500, record: 10,
    title: "A symbol's tick or lot size differs from the one in the journal",
    sentence: 'The symbol already exists.' },
} as const satisfies Readonly<Record<string, Row>>;

export type RejectionName = keyof typeof table;
/** The rejections that the exchange decides, which can appear in the result of a command record. */
export type Rejection = {
  [Name in RejectionName]: (typeof table)[Name] extends { readonly record: number } ? Name : never;
}[RejectionName];

/** The rejections that a command to place or change an order can receive, in any protocol. */
export type CommandRejection = {
  [Name in RejectionName]: (typeof table)[Name] extends { readonly commands: readonly Command[] } ? Name : never;
}[RejectionName];

export const rejections: Readonly<Record<RejectionName, Row>> = table;

/** Returns the rejection names, indexed by the given kind of numeric code. */
function namesBy(number: 'binary' | 'record' | 'reason'): readonly (RejectionName | undefined)[] {
  const names: (RejectionName | undefined)[] = [undefined];
  for (const name of Object.keys(table) as RejectionName[]) names[rejections[name][number] ?? 0] = name;
  names[0] = undefined;
  return Array.from(names);
}

/** The rejections, indexed by the result code of a command record. Code 0 means success. */
export const REJECTIONS = namesBy('record') as readonly (Rejection | undefined)[];
const BY_REASON = namesBy('reason') as readonly (Rejection | undefined)[];

/** Returns the rejection for a matching engine reason. Throws if the reason is unknown. */
export function rejectionOf(reason: number): Rejection {
  const rejection = BY_REASON[reason];
  if (rejection === undefined)
    throw new Error(`the matching engine rejected an order with the unknown reason ${reason}`);
  return rejection;
}
